import NIOCore
import Shoal

/// What a replica with an empty log knows for founding the group.
struct Founding: Sendable {
  /// This replica's initial state, encoded; nil if it could not be encoded.
  var state: [UInt8]?
  /// The names of the members that have the log of an existing group.
  var holders: Set<String> = []
  /// When other members were asked for an existing group, and those that have not answered.
  var askedAt: Duration?
  var silent: Set<NodeID> = []
  var repeatAt = Duration.zero

  mutating func heard(_ member: Member, hasLog: Bool) {
    silent.remove(member.id)
    if hasLog { holders.insert(member.name) } else { holders.remove(member.name) }
  }
}

/// The first election needs the votes of all initial voters, whose disk IDs then begin the log. So a minority that has
/// lost its disks can never found the group a second time. Nor can all of them, while another member has the log.
extension Consensus {
  /// Asks other members whether the group exists. Returns true once none has said so within an election timeout.
  mutating func mayFound(in context: inout ComponentContext) -> Bool {
    if founding.askedAt.map({ context.now - $0 > configuration.electionTimeout * 10 }) ?? true {
      let peers = context.peers
      let sample = [context.coordinator?.coordinator].compactMap(\.self) + peers.shuffled(using: &context).prefix(256)
      let others = Set(sample).filter { context.member($0).map { !voterNames.contains($0.name) } ?? false }
      (founding.askedAt, founding.silent) = (context.now, others)
    }
    // A member ignores the question until it has heard of this process.
    if context.now >= founding.repeatAt {
      founding.repeatAt = context.now + configuration.electionTimeout / 4
      for id in founding.silent.sorted() { send(.hello, to: id, in: &context) }
    }
    let isOver = founding.askedAt.map { context.now - $0 >= configuration.electionTimeout } ?? false
    return founding.holders.isEmpty && (founding.silent.isEmpty || isOver)
  }

  /// Begins the log, and returns the content of the term's first entry.
  ///
  /// The initial state is a snapshot at index 1, so every replica gets it in the usual way. Only one such snapshot can
  /// reach any disk, because its holder refuses the vote that another founder needs.
  mutating func found(by voters: [Voter], in context: inout ComponentContext) -> Entry.Content {
    let list = VoterList(group: Int.random(in: 1..<ByteBuffer.numberLimit, using: &context), voters: voters)
    guard let state = founding.state.take() else { return .voters(list) }
    log.compact(to: Snapshot(index: 1, term: 1, list: list, state: state), in: &context)
    (commit, hasNewSnapshot) = (1, true)
    return .blank
  }
}
