import Foundation
import ShoalSimulator
import TestSupport
import Testing

// EXTENDING: begin component
/// How many jobs each member works on, so that any member can pass new jobs to the one with the fewest.
struct LoadBoard: Component {
  static let name = "load-board"

  /// How many jobs this member works on, 255 at most.
  var jobs: UInt8 = 0
  /// What the other members have said last.
  private var reported: [NodeID: UInt8] = [:]

  /// The member with the fewest jobs; of several the one with the lowest NodeID. Nil before another member has reported.
  var idlest: NodeID? { reported.min { ($0.value, $0.key) < ($1.value, $1.key) }?.key }

  mutating func follow(_ event: MeshEvent, in context: inout ComponentContext) {
    switch event {
    case .admitted: context.wake(after: .seconds(1))
    case .died(let member), .left(let member): reported[member.id] = nil
    default: break
    }
  }

  mutating func receive(_ message: [UInt8], from sender: NodeID, in context: inout ComponentContext) {
    // A report may arrive after its sender was declared dead.
    guard let jobs = message.first, context.peers.contains(sender) else { return }
    reported[sender] = jobs
  }

  mutating func wake(in context: inout ComponentContext) {
    context.sendToAll([jobs])
    context.wake(after: .seconds(1))
  }
}
// EXTENDING: end component

/// The code that docs/guides/EXTENDING.md shows, compiled and run as it stands there.
@Suite(.enabled(if: isOptimised)) struct ComponentExampleTests {
  // EXTENDING: begin test
  @Test("all members find the idlest one, once the cluster has healed", arguments: 1...20)
  func idlestMember(seed: UInt64) {
    let world = World(seed: seed)
    world.components = [LoadBoard()]
    world.start(8)
    world.run(until: \.isOneView, limit: .seconds(30))
    world.schedule([
      .at(.seconds(40), .crash("node-3")),
      .from(.seconds(45), for: .seconds(20), .split([["node-1", "node-2"]])),
      .from(.seconds(50), for: .seconds(30), .loss(.all, percent: 20)),
      .from(.seconds(60), for: .seconds(15), .pause("node-5")),
      .at(.seconds(70), .restart("node-3")),
    ])
    world.run(to: .seconds(90))
    world.healEverything()
    #expect(world.run(until: \.isOneView, limit: .seconds(60)) != nil)

    for name in world.admitted where name != "node-6" {
      world.withComponent(LoadBoard.self, at: name) { board, _ in board.jobs = 9 }
    }
    world.run(for: .seconds(5))
    for name in world.admitted where name != "node-6" {
      let idlest = world.withComponent(LoadBoard.self, at: name) { board, _ in board.idlest }
      #expect(idlest == world.members(at: name).first { $0.name == "node-6" }?.id, "seed \(seed), at \(name)")
    }
    #expect(world.violations.isEmpty)
  }
  // EXTENDING: end test

  @Test("the example in the simulator's page is the one above", arguments: ["component", "test"])
  func page(part: String) throws {
    let source = try String(contentsOf: URL(fileURLWithPath: #filePath), encoding: .utf8).components(separatedBy: "\n")
    let begin = try #require(source.firstIndex { $0.hasSuffix("// EXTENDING: begin \(part)") })
    let end = try #require(source.firstIndex { $0.hasSuffix("// EXTENDING: end \(part)") })
    let indent = source[begin].prefix { $0 == " " }.count
    let example = source[(begin + 1)..<end].map { $0.dropFirst(min(indent, $0.count)) }.joined(separator: "\n")
    let root = (0..<4).reduce(URL(fileURLWithPath: #filePath)) { url, _ in url.deletingLastPathComponent() }
    let page = try String(contentsOf: root.appendingPathComponent("docs/guides/EXTENDING.md"), encoding: .utf8)
    #expect(!example.isEmpty)
    #expect(page.contains("```swift\n\(example)\n```"))
  }
}
