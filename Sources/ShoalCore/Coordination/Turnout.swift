/// The voters that take part in a decision, and whether they may make it. Elections and partition maps share this rule.
///
/// Any two majorities share a voter, which remembers what the other majority has decided. A voter that has lost its
/// disk remembers nothing, and its former process may even vote on behind a network partition.
package struct Turnout {
  /// The number of members that may have taken part in an earlier decision.
  private let voters: Int
  private let majority: Int
  private let present: Int
  /// The number of present voters that have lost their disks.
  private let blank: Int

  package init(voters: Int, majority: Int, present: Int, blank: Int) {
    (self.voters, self.majority, self.present, self.blank) = (voters, majority, present, blank)
  }

  /// Whether every possible majority includes a present voter that has its disk.
  package var knowsEveryDecision: Bool { voters - (present - blank) < majority }

  /// Whether no absent voter can know more than the present ones. If all voters are present, that assumes that the
  /// former processes of the blank ones are no majority that still runs.
  package var needsNoAbsentVoter: Bool { knowsEveryDecision || present == voters }

  package var mayDecide: Bool { present >= majority && needsNoAbsentVoter }
}

extension VoterSet {
  /// A free vote counts as an absent voter. Its former voter may not know this list, and vote under the previous one.
  func turnout(present: Int, blank: Int) -> Turnout {
    Turnout(voters: size, majority: majority, present: present, blank: blank)
  }
}
