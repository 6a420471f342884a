import Shoal
import ShoalCore
import Testing

/// Events about members that share a name or an address, or that move.
@Suite struct ReaderViewTests {
  private func member(_ id: UInt64, _ name: String, host: UInt32, _ status: MemberStatus = .alive) -> Member {
    Member(name: name, id: NodeID(high: id, low: id), endpoint: Endpoint(v4: host, port: 1), status: status)
  }

  private func read(_ events: [MeshEvent], after snapshot: [Member]) -> [MeshEvent] {
    var view = ReaderView(living: snapshot, departed: [])
    return events.flatMap { event in
      view.follow(event)
      return Array(AnyIterator { view.next() })
    }
  }

  @Test("the end of a member repeats the member that shares its name or address", arguments: [("a", 2), ("b", 1)])
  func shared(name: String, host: UInt32) {
    let (old, new) = (member(1, "a", host: 1), member(2, name, host: host))
    let dead = member(1, "a", host: 1, .dead)
    #expect(
      read([.joined(new), .died(dead), .left(member(1, "a", host: 1, .left)), .reaped(dead)], after: [old])
        == [.joined(new), .died(dead), .recovered(new), .reaped(dead), .updated(new)])
  }

  @Test("the first event after a move has the former address, and repeats the member that has it now")
  func move() {
    let (before, after, heir) = (member(1, "a", host: 1), member(1, "a", host: 2), member(2, "b", host: 1))
    let events = read([.joined(heir), .updated(after), .updated(after)], after: [before])
    #expect(events == [.joined(heir), .updated(after), .recovered(heir), .updated(after)])
    #expect(events.map { $0.member?.formerEndpoint } == [nil, before.endpoint, nil, nil])
  }

  @Test("a join that the snapshot shows is left out, and a dead member that is suspected has recovered")
  func steps() {
    let (alive, suspect, dead) = (
      member(1, "a", host: 1), member(1, "a", host: 1, .suspect), member(1, "a", host: 1, .dead)
    )
    #expect(
      read([.joined(alive), .died(dead), .suspected(suspect)], after: [alive]) == [.died(dead), .recovered(suspect)])
  }
}
