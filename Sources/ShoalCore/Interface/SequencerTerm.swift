/// Term of the coordinator that numbers totally ordered publications (the sequencer). Two sides of a split may use the
/// same epoch, but never with the same sequencer.
package struct SequencerTerm: Hashable, Comparable, Sendable, BitwiseCopyable {
  package let epoch: UInt64
  package let sequencer: NodeID

  package init(epoch: UInt64, sequencer: NodeID) {
    self.epoch = epoch
    self.sequencer = sequencer
  }

  package static func < (left: SequencerTerm, right: SequencerTerm) -> Bool {
    left.epoch == right.epoch ? left.sequencer < right.sequencer : left.epoch < right.epoch
  }
}

/// Coordinators that have numbered the totally ordered publications, each with the number of its first publication.
/// Shows whether one member's order is the beginning of another's.
struct SequencerTermHistory: Equatable, Sendable {
  struct Segment: Equatable, Sendable, BitwiseCopyable {
    let reign: SequencerTerm
    /// Number of the first publication that this coordinator has numbered.
    let first: UInt64
  }

  /// Number of coordinators that are remembered. If a member was away for more changes of the coordinator than this, it
  /// cannot continue in the total order where it stopped.
  static let limit = 32

  /// The coordinators that have numbered publications, oldest first, each with the number of its first publication.
  private(set) var segments: [Segment] = []

  init() {}

  init(segments: [Segment]) { self.segments = segments.suffix(Self.limit) }

  var isEmpty: Bool { segments.isEmpty }
  var last: SequencerTerm? { segments.last?.reign }

  mutating func begin(_ reign: SequencerTerm, first: UInt64) {
    if segments.count == Self.limit { segments.removeFirst() }
    segments.append(Segment(reign: reign, first: first))
  }

  /// Whether the publications up to `number` are still numbered as they were under `reign`. If so, a member that
  /// stopped there can continue.
  func contains(_ number: UInt64, of reign: SequencerTerm?) -> Bool {
    guard let place = segments.firstIndex(where: { $0.reign == reign }) else { return false }
    return segments[(place + 1)...].allSatisfy { number < $0.first }
  }
}
