#if Tools
import Foundation
import ShoalCore

/// The real state machines of one member, with an account of the CPU time that they take.
final class TimedNode {
  let identity: LocalMemberInfo
  private(set) var node: Node<Engine>
  private var outbox = Outbox()
  /// CPU time of all steps so far.
  private(set) var cpuTime: Nanoseconds = 0
  private(set) var longestStep: Nanoseconds = 0

  /// - Parameter members: the size of the cluster. The limit of members is raised if it is lower.
  init(_ identity: LocalMemberInfo, members: Int, randomSeed: UInt64, now: Now) {
    self.identity = identity
    var configuration = CoreConfiguration.lan
    configuration.membership.memberLimit = max(configuration.membership.memberLimit, members)
    let engine = Engine(identity: identity, configuration: configuration, randomSeed: randomSeed, now: now)
    node = Node(engine, identity: identity.id, configuration: MessagingConfiguration(), randomSeed: randomSeed)
  }

  /// Runs one step as a driver would. Returns its output, and the CPU time that it took.
  func step(at now: Now, _ body: (inout Node<Engine>, inout Outbox) -> Void) -> (
    output: Outbox, time: Nanoseconds
  ) {
    let time = Self.cpuTime {
      body(&node, &outbox)
      node.settle(now: now, into: &outbox)
      node.engine.dropVoidTimers()
    }
    cpuTime += time
    longestStep = max(longestStep, time)
    defer { outbox.removeAll() }
    return (outbox, time)
  }

  /// The CPU time that this thread spends in `body`. Time in which other programs run does not count.
  static func cpuTime(of body: () -> Void) -> Nanoseconds {
    func read() -> Nanoseconds {
      var time = timespec()
      unsafe clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
      return .seconds(UInt64(time.tv_sec)) + UInt64(time.tv_nsec)
    }
    let start = read()
    body()
    return read() - start
  }
}
#endif
