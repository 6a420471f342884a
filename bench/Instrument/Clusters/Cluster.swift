#if Bench
import ArgumentParser
import ShoalCharts
import ShoalCore
import ShoalSimulator

/// The settings that all runs of an experiment share.
struct ClusterPlan: Sendable {
  var nodes: Int
  var configuration = CoreConfiguration.lan
  var conditions = NetworkConditions.lan
  /// A fault of the simulated network that lasts for the whole run.
  var fault: Fault?
  /// Whether simulated runs record their details for pictures.
  var isRecorded = false
  /// Which update or crash of a run the pictures follow, counted from 0.
  var recordedEvent = 0
  /// Whether each real member has its own identity.
  var hasIdentities = false
  /// What the members wait for, which decides from when the causes of their waits are logged; nil for no log.
  var goal: Question.Goal?
}

/// A cluster that a scenario acts on: simulated members in virtual time, or real ones on sockets.
///
/// The first member is `node-0`, through which all others join. A scenario never picks this member.
protocol Cluster: AnyObject {
  var plan: ClusterPlan { get }

  /// Lets time pass while the members run.
  func run(for duration: Duration) throws
  /// Starts all members, at once or evenly over `span`. Returns the time from the last start until all have the same
  /// view; nil when that takes longer than `limit`.
  func converge(over span: Duration, limit: Duration) throws -> Duration?
  /// How the member lists have filled during `converge`.
  var joins: JoinProgress { get }
  /// Starts all members, and waits until all have the same view and no updates left to spread.
  func form() throws
  /// Lets a random part of a probe period pass, so that the next event is not in step with the members' periodic work.
  func awaitRandomMoment()
  /// Starts to record which members are declared dead, how updates spread, and the load of the machine.
  func beginMeasuring() throws

  /// Draws `count` different running members.
  func pick(_ count: Int) -> [String]
  func join(_ name: String) throws
  /// Ends a member without a goodbye.
  func crash(_ name: String, _ kind: CrashName) throws
  func leave(_ name: String) throws
  /// Makes a member stand still for a while.
  func standStill(_ name: String, _ kind: PauseName, for duration: Duration) throws
  /// Cuts members off from all others for a while.
  func split(_ names: [String], for duration: Duration) throws
  /// Cuts each of these members off from all others. They return one after the other.
  func isolate(_ names: [String], returningEvery interval: Duration) throws
  /// Publishes an update of a member, and records how the update spreads.
  func publish(_ value: Int, by name: String) throws

  /// Waits until every running member has declared a crashed member dead, or has heard the goodbye of a member that
  /// left. Returns the time since the crash or the goodbye; nil when that takes longer than `limit`.
  func waitUntilGone(_ name: String, limit: Duration) throws -> Duration?
  /// Waits until all members have the same view, and it does not change for `calm`. Returns the time until that view;
  /// nil when that takes longer than `limit`.
  func timeToOneView(lasting calm: Duration, limit: Duration) throws -> Duration?
  /// When each member got its present view, counted from the beginning of the last wait for one view. The curve is empty
  /// while views differ.
  var viewCurve: ConvergenceCurve { get }
  /// When other members suspected a crashed or paused member, and declared it dead.
  func verdicts(on name: String) -> Verdicts
  /// How the published updates have spread; waits for `limit` at most until all members know all of them.
  func spreads(limit: Duration) throws -> [Spread]
  /// How many healthy members were declared dead since `beginMeasuring()`.
  func falseDeaths() -> Int

  /// The traffic that each running member has sent since its start.
  func sentByNode() throws -> [String: Traffic]
  /// The traffic that all members have sent, including those that are gone.
  func sent() throws -> Traffic
  /// What all running members have done since their start.
  func work() throws -> Work
}

/// Counts of the steps that cost members the most.
struct Work {
  var dials: UInt64 = 0
  /// Comparisons of member lists that were begun.
  var repairs: UInt64 = 0
  /// Received updates about members, new or not.
  var updates: UInt64 = 0
}

/// Times from a member's crash or pause until others suspected it or declared it dead; nil for what did not happen.
struct Verdicts {
  var firstSuspected: Duration?
  var firstDead: Duration?
  var lastDead: Duration?
  /// The time at which each other member declared it dead, or heard its goodbye.
  var goneAfter: [Duration] = []
}

/// How the member lists fill while a cluster forms.
struct JoinProgress {
  /// The times at which members knew 1, 2, 3 … members on average.
  private var times: [Duration] = []

  /// - Parameter knownMembers: the sum of the lengths of all member lists.
  mutating func note(knownMembers: Int, of nodes: Int, at time: Duration) {
    while times.count < min(nodes - 1, knownMembers / nodes) { times.append(time) }
  }

  /// The curve reaches 100 % when all members have one view, since full lists may still differ in their records.
  func curve(of nodes: Int, oneViewAfter end: Duration?) -> ConvergenceCurve {
    ConvergenceCurve(times: times + (end.map { Array(repeating: $0, count: nodes - times.count) } ?? []), of: nodes)
  }
}

/// How one update has spread.
struct Spread {
  var copies: Int
  /// Times from the publication until other members learned the update, earliest first.
  var learnedAfter: [Duration]
  /// Where the time until the last of these members went; empty if that is not known.
  var phases: [Phase] = []
}

/// How a process ends without a goodbye.
enum CrashName: String, ExpressibleByArgument, CaseIterable, Sendable {
  /// The whole machine falls silent, so nothing answers.
  case mute
  /// Only the process ends: its machine refuses connections to the port.
  case killed
}

/// How a member stands still.
enum PauseName: String, ExpressibleByArgument, CaseIterable, Sendable {
  /// The process stops, as by SIGSTOP: its kernel still accepts connections.
  case process
  /// The whole machine stops, as a virtual machine can: nothing answers.
  case freeze
}
#endif
