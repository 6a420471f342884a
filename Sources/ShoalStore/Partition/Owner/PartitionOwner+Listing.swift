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
extension LocalPartition {
  mutating func list(_ call: StoreCall, for caller: NodeID, in context: inout StoreContext) {
    guard case .list(let position, let waits) = call.operation else { return }
    let id = StoreCallID(caller: caller, number: call.number)
    owner?.dropList(of: id)
    answer(
      PendingStoreLongPoll(
        call: id, prefix: call.key, position: position,
        end: context.now + (waits ? PendingStoreLongPoll.time : .zero)),
      in: &context)
  }

  /// Answers the waiting calls that list entries, if there are changes for them.
  mutating func answerLists(in context: inout StoreContext) {
    for list in owner?.takeLists() ?? [] { answer(list, in: &context) }
  }

  /// Answers calls that list entries and have waited for their whole time, with an empty page.
  mutating func answerLateLists(in context: inout StoreContext) {
    guard let next = owner?.lists.map(\.end).min() else { return }
    if next <= context.now { answerLists(in: &context) } else { context.wake(at: next) }
  }

  private mutating func answer(_ list: PendingStoreLongPoll, in context: inout StoreContext) {
    let page = replica.page(of: list.prefix, after: list.position, at: context.now)
    guard page.items.isEmpty, page.isWhole, !page.isReset, context.now < list.end else {
      return answer(
        list.call, .listed(page), .ofAll, after: page.position.version, isReading: true, in: &context)
    }
    var list = list
    list.position = page.position
    owner?.wait(with: list)
    context.wake(at: list.end)
  }
}
