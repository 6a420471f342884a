import NIOCore
import Shoal

/// A message between two replicas. Unknown kinds, and bytes after the known fields, are ignored.
///
/// ```
/// candidate ── voteRequest ──────▶ voter    ── vote ──▶ candidate
/// leader ───── append, snapshot ─▶ follower ── ack ───▶ leader
/// any ──────── hello ────────────▶ any      ── hint, or append from the leader
/// any ──────── read, change ─────▶ leader   ── answer
/// any ──────── propose ──────────▶ leader      (the sender applies its command like any other)
/// ```
struct Message {
  enum Body {
    case voteRequest(isPreVote: Bool, lastIndex: Int, lastTerm: Int)
    case vote(isPreVote: Bool, isGranted: Bool)
    /// `stamp` is the leader's clock, which the ack repeats; with 0, no ack is wanted.
    case append(stamp: Int, after: Int, afterTerm: Int, commit: Int, [Entry])
    /// A part of a snapshot's state, which has `length` bytes in all.
    case snapshot(stamp: Int, offset: Int, length: Int, Snapshot)
    /// The log is equal to the leader's up to `index`. After a rejection, the leader should go back to `index`.
    case ack(stamp: Int, index: Int, isAccepted: Bool)
    case timeoutNow
    case hello
    /// Names the leader, or the sender itself if it knows of none.
    case hint(NodeID)
    case propose([[UInt8]])
    /// Asks for the read index of all reads of the sender up to this call.
    case read(call: Int)
    /// `known` is the sender's applied index. A request from before the latest change of voters has no effect.
    case change(call: Int, known: Int, RaftChange)
    case answer(Answer)
  }

  /// The leader's answer to a read or a change. The call is complete when its replica has applied `index`.
  struct Answer {
    let call: Int
    var index = 0
    /// Why a call is impossible; empty otherwise.
    var refusal = ""
  }

  let group: Int
  let disk: Int
  let term: Int
  var body: Body
  /// Follows `append` and `ack`. Shoal 0.4 sends none.
  var status = ReplicaStatus()
}

extension Message {
  init(_ bytes: [UInt8]) throws {
    var fields = ByteBuffer(bytes: bytes)
    (group, disk, term) = try (fields.number(), fields.number(), fields.number())
    body = try fields.body()
    if hasStatus, fields.readableBytes > 0 { status = try ReplicaStatus(from: &fields) }
  }

  var bytes: [UInt8] {
    ByteBuffer.encode {
      $0.put(group, disk, term)
      $0.put(body)
      if hasStatus { status.write(to: &$0) }
    }
  }

  private var hasStatus: Bool {
    switch body {
    case .append, .ack: true
    default: false
    }
  }
}

extension ByteBuffer {
  fileprivate mutating func body() throws -> Message.Body {
    switch try number() {
    case 1: try .voteRequest(isPreVote: flag(), lastIndex: number(), lastTerm: number())
    case 2: try .vote(isPreVote: flag(), isGranted: flag())
    case 3:
      try .append(stamp: number(), after: number(), afterTerm: number(), commit: number(), list { try $0.entry() })
    case 4: try .snapshot(stamp: number(), offset: number(), length: number(), snapshot())
    case 5: try .ack(stamp: number(), index: number(), isAccepted: flag())
    case 6: .timeoutNow
    case 7: .hello
    case 8: try .hint(id())
    case 9: try .propose(list { try $0.block() })
    case 10: try .read(call: number())
    case 11: try .answer(Message.Answer(call: number(), index: number(), refusal: text()))
    case 12: try .change(call: number(), known: number(), .addVoter(text()))
    case 13: try .change(call: number(), known: number(), .removeVoter(text()))
    case 14: try .change(call: number(), known: number(), .transferLeadership(to: text()))
    default: throw MalformedBytes()
    }
  }

  fileprivate mutating func put(_ body: Message.Body) {
    switch body {
    case .voteRequest(let isPreVote, let lastIndex, let lastTerm): put(1, isPreVote ? 1 : 0, lastIndex, lastTerm)
    case .vote(let isPreVote, let isGranted): put(2, isPreVote ? 1 : 0, isGranted ? 1 : 0)
    case .append(let stamp, let after, let afterTerm, let commit, let entries):
      put(3, stamp, after, afterTerm, commit)
      put(entries) { $0.put($1) }
    case .snapshot(let stamp, let offset, let length, let part):
      put(4, stamp, offset, length)
      put(part)
    case .ack(let stamp, let index, let isAccepted): put(5, stamp, index, isAccepted ? 1 : 0)
    case .timeoutNow: put(6)
    case .hello: put(7)
    case .hint(let leader):
      put(8)
      put(leader)
    case .propose(let commands):
      put(9)
      put(commands) { $0.put($1) }
    case .read(let call): put(10, call)
    case .answer(let answer):
      put(11, answer.call, answer.index)
      put(answer.refusal)
    case .change(let call, let known, let change):
      put(change.kind.rawValue, call, known)
      put(change.name)
    }
  }
}
