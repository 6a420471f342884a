import ShoalCore

/// A call that lists entries, and waits for the next change of them.
struct PendingStoreLongPoll {
  /// How long a call that lists entries waits for a change. After that, the caller gets an empty page.
  static let time = Duration.seconds(20)

  let call: StoreCallID
  /// Prefix of the keys to list.
  let prefix: EntryKey
  var position: StoreChangeCursor?
  /// When the call is answered although nothing has changed.
  let end: Duration
}

/// How an owner lists entries and their changes, for single calls and for callers that follow a partition.
extension PartitionOwner {
  mutating func list(
    _ prefix: EntryKey, after position: StoreChangeCursor?, waits: Bool, for id: StoreCallID,
    _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    // This attempt of the call replaces an earlier one.
    lists.removeAll { $0.call == id }
    let end = context.now + (waits ? PendingStoreLongPoll.time : .zero)
    answer(PendingStoreLongPoll(call: id, prefix: prefix, position: position, end: end), &local, in: &context)
  }

  /// Answers the waiting calls that list entries, if there are changes for them.
  mutating func answerLists(_ local: inout LocalReplica, in context: inout StoreContext) {
    let waiting = lists
    lists = []
    for list in waiting { answer(list, &local, in: &context) }
  }

  /// Answers calls that list entries and have waited for their whole time, with an empty page.
  mutating func answerLateLists(_ local: inout LocalReplica, in context: inout StoreContext) {
    guard let next = lists.map(\.end).min() else { return }
    if next <= context.now { answerLists(&local, in: &context) } else { context.wake(at: next) }
  }

  private mutating func answer(
    _ list: PendingStoreLongPoll, _ local: inout LocalReplica, in context: inout StoreContext
  ) {
    let page = local.replica.page(of: list.prefix, after: list.position, at: context.now)
    guard page.items.isEmpty, page.isWhole, !page.isReset, context.now < list.end else {
      return answer(list.call, .listed(page), .ofAllAttempts, needs: .read(page.position.version), &local, in: &context)
    }
    var list = list
    list.position = page.position
    lists.append(list)
    context.wake(at: list.end)
  }
}
