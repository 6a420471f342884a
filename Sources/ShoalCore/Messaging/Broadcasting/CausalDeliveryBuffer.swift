/// Holds back the publications of one causal topic until everything that they depend on was delivered.
struct CausalDeliveryBuffer {
  private struct Held {
    let next: ReorderBuffer.Next

    var dependencies: [Publication.Dependency] { next.publication.dependencies }
  }

  /// Vector clock: the number of the last publication that was delivered, for each publisher.
  private var clock: [NodeID: UInt64] = [:]
  /// Waiting publications of each publisher, in their order. Only the first of each can be delivered next.
  private var held: [NodeID: Fifo<Held>] = [:]
  /// Publishers of waiting publications, in order of arrival.
  private var waiting: [NodeID] = []
  private(set) var cost = 0

  var isWaiting: Bool { !waiting.isEmpty }

  /// What a new publication of this member depends on: the last publication of each publisher that was delivered here.
  var dependencies: [Publication.Dependency] {
    clock.map { Publication.Dependency(publisher: $0.key, number: $0.value) }.sorted { $0.publisher < $1.publisher }
  }

  mutating func add(_ next: ReorderBuffer.Next) {
    let publisher = next.publication.key.publisher
    if held[publisher] == nil {
      held[publisher] = Fifo()
      waiting.append(publisher)
    }
    held[publisher]?.append(Held(next: next))
    cost += ReorderBuffer.cost(of: next.publication)
  }

  /// Delivers all publications whose dependencies are met.
  ///
  /// - Parameter isTaken: whether a publication has arrived here, or was given up.
  mutating func release(into ready: inout [ReorderBuffer.Next], isTaken: (Publication.Dependency) -> Bool) {
    var isProgress = true
    while isProgress {
      isProgress = false
      for publisher in waiting {
        while let first = held[publisher]?.first, first.dependencies.allSatisfy({ isMet($0, isTaken) }) {
          handOverFirst(of: publisher, into: &ready)
          isProgress = true
        }
      }
      waiting.removeAll { held[$0] == nil }
    }
  }

  private func isMet(_ dependency: Publication.Dependency, _ isTaken: (Publication.Dependency) -> Bool) -> Bool {
    guard isTaken(dependency) else { return false }
    guard let first = held[dependency.publisher]?.first else { return true }
    return first.next.publication.key.number > dependency.number
  }

  private mutating func handOverFirst(of publisher: NodeID, into ready: inout [ReorderBuffer.Next]) {
    guard let next = held[publisher]?.popFirst()?.next else { return }
    if held[publisher]?.isEmpty == true { held[publisher] = nil }
    cost -= ReorderBuffer.cost(of: next.publication)
    clock[publisher] = next.publication.key.number
    ready.append(next)
  }

  /// Publishers of the missing publications that waiting ones depend on.
  func awaited(isTaken: (Publication.Dependency) -> Bool) -> Set<NodeID> {
    Set(
      waiting.flatMap { publisher in
        (held[publisher]?.first?.dependencies ?? []).filter { !isTaken($0) }.map(\.publisher)
      })
  }

  /// Highest number among a publisher's publications that waiting ones depend on; nil if they depend on none.
  func lastAwaited(of publisher: NodeID) -> UInt64? {
    var last: UInt64?
    for waiter in waiting {
      held[waiter]?.forEach { held in
        for dependency in held.dependencies where dependency.publisher == publisher {
          last = max(last ?? 0, dependency.number)
        }
      }
    }
    return last
  }

  /// What the publication that has waited longest depends on: publications that must be delivered before it.
  var firstAwaited: [Publication.Dependency] { waiting.first.flatMap { held[$0]?.first?.dependencies } ?? [] }

  /// Delivers the publication that has waited longest, whatever it depends on.
  mutating func releaseFirst(into ready: inout [ReorderBuffer.Next]) {
    guard let publisher = waiting.first else { return }
    handOverFirst(of: publisher, into: &ready)
    waiting.removeAll { held[$0] == nil }
  }

  mutating func forget(_ publisher: NodeID) { clock[publisher] = nil }
}
