import ServiceLifecycle
public import ShoalCore
import Synchronization

/// The events of a member or client. Each iteration begins with a snapshot of the living members.
///
/// ```
///           joined                       died, left                reaped
/// unknown ──────────▶ living ────────────────────────▶ departed ──────────▶ unknown
///                      │  ▲ ◀──────────────────────────
///                      └──┘ updated, suspected, …    recovered
/// ```
/// A table that is filled from the snapshot, and follows two rules, ends equal to `Mesh.members`:
/// - If `event.member` is alive or suspect, put it into the table.
/// - Otherwise, remove it.
///
/// The key can be the NodeID, the name or the address. A table by address also removes `Member.formerEndpoint`.
///
/// A process ends once, before the successor that takes its name joins. Only an eviction adds `.left` after `.died`. If
/// a member ends while another one has its name or address, `.recovered` repeats that other member.
///
/// A reader can be slow. Its unread events about one member are merged, and carry the member's latest state. The
/// sequence ends after `.stopped`, and when the service whose task reads it shuts down gracefully.
public struct MeshEvents: AsyncSequence, Sendable {
  public typealias Element = MeshEvent
  public typealias Failure = Never

  let publisher: EventPublisher
  let living: @Sendable () -> [Member]
  /// Returns the departed members, or nil in a client. Nil for a reader without a `ReaderView`.
  let departed: (@Sendable () -> [Member]?)?

  public func makeAsyncIterator() -> Iterator {
    let mailbox = publisher.subscribe()
    let members = living()
    mailbox.begin(with: members)
    return Iterator(
      mailbox: mailbox, view: departed.map { View(ReaderView(living: members, departed: $0()?.map(\.id))) })
  }

  fileprivate final class View: Sendable {
    let state: Mutex<ReaderView>

    init(_ view: ReaderView) { state = Mutex(view) }
  }

  /// Reads the events one by one. The subscription ends when the iterator is released.
  public struct Iterator: AsyncIteratorProtocol, Sendable {
    let mailbox: MemberEventMailbox
    fileprivate let view: View?

    public mutating func next() async -> MeshEvent? { await nextOfService() }

    public mutating func next(isolation actor: isolated (any Actor)?) async -> MeshEvent? { await nextOfService() }

    /// The living members according to the events that were read so far, sorted by name.
    package var members: [Member] {
      MemberLists.sorted(view?.state.withLock { Array($0.living.values) } ?? [], keepingResponsiveness: true)
    }

    private func nextOfService() async -> MeshEvent? {
      guard let view else { return await mailbox.nextOfService() }
      while true {
        if let event = view.state.withLock({ $0.next() }) { return event }
        guard let event = await mailbox.nextOfService() else { return nil }
        view.state.withLock { $0.follow(event) }
      }
    }
  }
}

extension MemberEventMailbox {
  /// Waits for the next event. The events end when the service whose task reads them shuts down gracefully.
  func nextOfService() async -> MeshEvent? {
    await withGracefulShutdownHandler {
      await next()
    } onGracefulShutdown: {
      self.finish()
    }
  }
}
