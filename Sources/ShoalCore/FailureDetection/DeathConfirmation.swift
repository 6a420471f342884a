/// Decides whether a member is dead after its last probe has failed. The silence towards the prober is not enough:
/// another member, the witness, must have heard nothing either.
///
/// A member that is cut off hears no witnesses either, so its own trouble never makes it declare others dead. If no
/// witness answers for long while other members are heard, the prober is not at fault, and the subject is dead without
/// a witness.
package enum DeathConfirmation {
  package enum Verdict: Equatable {
    case dead
    /// There is no decision yet, so the suspected member is probed again soon.
    case undecided
  }

  /// The result of the final probe of a suspect, and the situation of the prober.
  package struct Findings {
    package var nacks: Int
    /// The number of members, besides the prober and the suspect, that could have confirmed that the suspect is silent.
    package var possibleWitnesses: Int
    /// The number of final probes of this suspect so far, this one included, in which no helper answered
    /// although the prober heard other members.
    package var inconclusiveTries: Int

    package init(nacks: Int, possibleWitnesses: Int, inconclusiveTries: Int) {
      self.nacks = nacks
      self.possibleWitnesses = possibleWitnesses
      self.inconclusiveTries = inconclusiveTries
    }
  }

  /// The number of final probes of suspects that may run at once. Further ones begin a moment later. This limits the
  /// traffic when all members are suspected, as after a failure of the whole network.
  package static let limit = 16
  /// After this many final probes without an answer of any helper, the suspect is declared dead without a witness, if
  /// the prober hears other members.
  package static let patience = 6

  package static func judge(_ findings: Findings) -> Verdict {
    if findings.nacks > 0 || findings.possibleWitnesses == 0 { return .dead }
    return findings.inconclusiveTries >= patience ? .dead : .undecided
  }
}
