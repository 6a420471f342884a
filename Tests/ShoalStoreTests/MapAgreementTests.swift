import ShoalCore
import ShoalStore
import Testing

/// The agreement on a partition map between two voters, whose messages the test carries.
@Suite struct MapAgreementTests {
  @Test("a map comes into force although one message of the other voter is lost", arguments: [1, 2])
  func lostAnswer(lostMessage: Int) throws {
    let ids = [NodeID(high: 1 << 32, low: 0), NodeID(high: 2 << 32, low: 0)]
    let reign = Reign(epoch: 1, coordinator: ids[0], name: "0", reason: .first)
    let endpoint = try #require(Endpoint("10.0.0.1:7946"))
    var components = ids.map { _ in PlacementComponent(PlacementConfiguration()) }
    var contexts = ids.map { ComponentContext(nodeID: $0, randomSeed: 1, firstNumber: 1, stride: 1) }
    for index in ids.indices {
      contexts[index].peers = [ids[1 - index]]
      contexts[index].seats = SeatHolders(living: ids, majority: 2, names: [0, 1])
      contexts[index].coordinator = reign
      let joins = ids.indices.map { MeshEvent.joined(Member(name: "\($0)", id: ids[$0], endpoint: endpoint)) }
      for event in joins + [.coordinatorChanged(reign)] { components[index].follow(event, in: &contexts[index]) }
    }

    var answerCount = 0
    for step in 1...30 {
      for (sender, receiver) in [(0, 1), (1, 0)] {
        contexts[sender].time = Instant(nanoseconds: .milliseconds(100 * UInt64(step)))
        contexts[sender].writtenVersion = contexts[sender].stateVersion
        components[sender].wake(in: &contexts[sender])
        for message in exchange(&contexts[sender].messages, with: []) {
          answerCount += sender
          if sender == 1, answerCount == lostMessage {
            components[sender].finished(message.number, to: ids[receiver], .unknown, in: &contexts[sender])
          } else {
            components[receiver].receive(message.payload, from: ids[sender], in: &contexts[receiver])
          }
        }
      }
    }
    #expect(answerCount == 3 && components.allSatisfy { $0.map.version.epoch == 1 })
  }
}
