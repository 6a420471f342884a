import Logging
package import ShoalCore
import Synchronization

/// A part of a member above membership, such as its stores, its actors or its plug-ins.
///
/// ```
/// start ─▶ serve, answer and report, on any number of threads ─▶ handover ─▶ each `LeavePhase` ─▶ stop
/// ```
/// Each requirement does nothing by default. `MeshPlugin` is the public form.
package protocol FeatureLayer: AnyObject, Sendable {
  /// Called on the event loop before the member joins. A layer that is attached later starts itself.
  func start()
  /// Takes a client's request on the event loop, and replies later. Returns false for a request that it does not know.
  func serve(_ request: ClientRequest) -> Bool
  /// Answers another member's question for an operator. Returns nil for a question that it does not know.
  func answer(_ question: PeerQuestion) async -> [UInt8]?

  /// Adds the layer's findings to the facts about membership.
  func report(to health: inout ClusterHealthInputs)
  /// Adds what operators see of the layer at this member.
  func report(to facts: inout PeerFacts)
  var metrics: [MeshMetric] { get }
  /// The members that should not stop now, each with the reason.
  var restartRisks: [NodeID: String] { get }
  /// Why a rolling restart should not go on with any member. By default one of `restartRisks`.
  var rolloutRisk: String? { get }

  /// Whether the cluster has entries that a merge with another cluster could set aside.
  var keepsEntries: Bool { get }
  /// Called before an operator forces a quorum without the lost voters, and with false if that has failed.
  func expectForcedQuorum(_ isExpected: Bool)

  /// The data that other members still have to take over from this one; nil if the layer keeps none.
  var handover: HandoverProgress? { get }
  /// Does the layer's part of a graceful leave. Returns within `limit`.
  func leave(_ phase: LeavePhase, within limit: Duration) async
  /// Called once when the member has stopped, on any thread.
  func stop()
}

/// The steps of a graceful leave after the handover, in their order.
package enum LeavePhase: Sendable {
  /// Requests of other processes are refused from now on. The member's handlers then finish.
  case refuseRequests
  /// Work that the handlers could call on ends.
  case finishCalls
  /// Plug-ins hand their work over. They get half of the remaining time.
  case finishPlugins
  /// Writes of all earlier phases get their outcomes.
  case finishWrites
}

/// How far other members have taken over a layer's data from a member that leaves.
package struct HandoverProgress {
  /// Whether waiting longer helps.
  let isPending: Bool
  /// What the other members would miss if this one stopped now, for the log; empty if nothing.
  let leftBehind: Logger.Metadata
}

extension FeatureLayer {
  package func start() {}
  package func serve(_ request: ClientRequest) -> Bool { false }
  package func answer(_ question: PeerQuestion) async -> [UInt8]? { nil }
  package func report(to health: inout ClusterHealthInputs) {}
  package func report(to facts: inout PeerFacts) {}
  package var metrics: [MeshMetric] { [] }
  package var restartRisks: [NodeID: String] { [:] }
  package var rolloutRisk: String? { restartRisks.values.min() }
  package var keepsEntries: Bool { false }
  package func expectForcedQuorum(_ isExpected: Bool) {}
  package var handover: HandoverProgress? { nil }
  package func leave(_ phase: LeavePhase, within limit: Duration) async {}
  package func stop() {}
}

/// The layers of one member. Any thread can use them.
final class MemberFeatureLayers: Sendable {
  /// The layers that start with the member. Only they serve clients.
  let configured: [any FeatureLayer]
  /// The layers that were attached to the running member; nil after it has stopped.
  private let attached = Mutex<[any FeatureLayer]?>([])

  init(_ configured: [any FeatureLayer]) { self.configured = configured }

  var all: [any FeatureLayer] { configured + attached.withLock { $0 ?? [] } }

  func attach(_ layer: any FeatureLayer) { if attached.withLock({ $0?.append(layer) }) == nil { layer.stop() } }

  func stop() { for layer in configured + attached.withLock({ $0.take() ?? [] }) { layer.stop() } }
}
