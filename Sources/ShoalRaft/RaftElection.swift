public import Shoal

/// An election strategy that makes the leader of a Raft group the mesh's coordinator.
///
/// ```swift
/// configuration.components = [RaftElection(initialVoters: ["a", "b", "c"])]
/// ```
/// Only the voters exchange Raft's messages. `mesh.raft(CoordinatorEpochs.self)` changes the voters.
public typealias RaftElection = RaftGroup<CoordinatorEpochs>

/// The state machine of `RaftElection`, which gives each coordinator its epoch.
///
/// Raft's terms begin at 1. Epochs follow the wall clock instead, so that fencing tokens also rise when a cluster changes
/// its election strategy.
public struct CoordinatorEpochs: RaftStateMachine, Codable {
  /// A leader's request for an epoch.
  public struct Command: Codable, Sendable {
    let term: Int
    let lowest: UInt64
  }

  public static let name: String = "election"

  fileprivate var term = 0
  fileprivate var epoch: UInt64 = 0

  public mutating func apply(_ command: Command) -> UInt64 {
    if command.term > term || command.term == term && command.lowest > epoch {
      (term, epoch) = (command.term, max(epoch &+ 1, command.lowest))
    }
    return epoch
  }
}

extension RaftGroup: Election where Machine == CoordinatorEpochs {
  /// Creates the election strategy.
  public init(configuration: RaftConfiguration) {
    self.init(CoordinatorEpochs(), configuration: configuration)
    consensus.isWilling = false
  }

  /// Creates the election strategy with the default settings; see `RaftConfiguration.initialVoters`.
  public init(initialVoters: Set<String>) { self.init(configuration: RaftConfiguration(initialVoters: initialVoters)) }

  public mutating func mandate(for candidacy: Candidacy, in context: inout ComponentContext) -> Mandate? {
    consensus.isWilling = candidacy.isWilling
    guard let leadership = consensus.leadership, candidacy.isWilling else { return nil }
    if leadership.isTransferring(at: context.now) { return nil }
    let (term, timeout) = (consensus.log.term, consensus.configuration.electionTimeout)
    if machine.term != term || machine.epoch < candidacy.lowestEpoch,
      epochRequest.map({ $0.term != term || $0.repeatAt <= context.now }) ?? true
    {
      epochRequest = (term, context.now + timeout)
      // The mesh refuses epochs far beyond 2^43 milliseconds, which only a wrong clock shows.
      let clock = UInt64(min(context.timeSince1970 / .milliseconds(1), 0x1p43))
      _ = try? propose(.init(term: term, lowest: max(candidacy.lowestEpoch, clock)), timeout: timeout, in: &context)
      finishStep(in: &context)
    }
    return machine.term == term ? Mandate(epoch: machine.epoch, validUntil: leadership.confirmedAt + timeout) : nil
  }
}
