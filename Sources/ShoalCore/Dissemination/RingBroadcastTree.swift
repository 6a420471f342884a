/// The broadcast tree, by which an update reaches all members with one datagram for each member. It is computed from
/// the order of the members on a hash ring.
///
/// ```
///                 origin                         the ring, cut into four parts around the origin
///        ┌──────┬────┴────┬──────┐
///       head   head      head   head             one random member of each; acknowledges, takes the update in,
///     ┌──┼──┐   …         …      …               cuts its own part around itself, and so on
/// ```
///
/// If a head (the first receiver in a part) does not acknowledge an update, it gets the update once more. After that,
/// another member of its part becomes the head. If the new head knows the update already, it does not forward it,
/// because the first head has done so and only answers late. A sender that is delayed itself keeps the first head as
/// long as that member counts as alive. Updates that are still lost arrive with the next comparison of member lists.
package enum RingBroadcastTree {
  package static let fanOut = 4
  /// The shortest wait for an acknowledgement, before updates are sent down a broadcast tree again.
  static let shortestTimeout = Nanoseconds.milliseconds(20)
  /// Longest wait for an acknowledgement while this process is delayed. On an overloaded machine, answers come that
  /// late.
  static let longestTimeout = Nanoseconds.seconds(4)
  /// Longest wait for an acknowledgement while this process is not delayed. It leaves time for receivers that are a
  /// little late.
  static let longestTimelyTimeout = Nanoseconds.milliseconds(500)
  /// How many times updates are sent to one member before another takes its place in the tree.
  static let sendsToOneHead = 2
  /// How many times updates are sent without an acknowledgement before a part of a broadcast tree is given up. This
  /// limit is for parts with several members. `leafSendLimit` is for a single member, and `suspectSendLimit` for a
  /// single suspected one.
  static let sendLimit = 8
  static let leafSendLimit = 6
  static let suspectSendLimit = 2
  /// The most broadcast trees that a member starts per second besides its paced batches, such as for newcomers. After a
  /// rest, it may start `treeBurst` at once.
  package static let treesPerSecond: UInt64 = 20
  package static let treeBurst: UInt64 = 40
  /// Wait before another attempt to start a broadcast tree, when this member has started too many.
  static let treeInterval = Nanoseconds.seconds(1) / treesPerSecond
  /// How many members in a part of the ring are considered at most, when the receiver of its updates is chosen.
  static let headCandidates = 16
  /// How long updates to a newcomer are held back. It has the member list by then, and can forward them.
  static let newcomerDelay = Nanoseconds.milliseconds(50)

  /// The wait for an acknowledgement after the given number of sends: 1, 1, 2, 2, 4, 4 … times the timeout.
  package static func wait(afterSends sends: Int, timeout: Nanoseconds) -> Nanoseconds {
    timeout << UInt64(min(8, max(0, sends - 1) / 2))
  }

  /// One part of a range of the hash ring. `places` are its known members, counted from the start of the whole range.
  package struct Part: Equatable, Sendable {
    package var range: RingRange
    package var places: Range<Int>
  }

  /// Cuts a range of the hash ring into at most `fanOut` parts with equal numbers of members. Leaves out this member.
  ///
  /// Every other member in the range, known or not, lies in exactly one part. Only parts without any known member are
  /// left out, since no member could be asked there.
  ///
  /// - Parameters:
  ///   - count: the number of known members in the range.
  ///   - own: the place of this member among them; nil when it lies outside of the range.
  ///   - position: returns the ring position of the member at a place. It is called for a few places only.
  package static func cut(_ range: RingRange, count: Int, own: Int?, position: (Int) -> UInt32) -> Parts {
    var parts = Parts()
    guard let own else {
      cutSide(range, places: 0..<count, into: fanOut, position, &parts)
      return parts
    }
    let before = 0..<own
    let after = own + 1..<count
    let others = before.count + after.count
    guard others > 0 else { return parts }
    var partsBefore = (fanOut * before.count + others / 2) / others
    if !before.isEmpty { partsBefore = max(1, partsBefore) }
    if !after.isEmpty { partsBefore = min(fanOut - 1, partsBefore) }
    // Another member may have the position of this member on the ring. Then the range after this member begins at that
    // position, so that no member is left out.
    let here = position(own)
    let isShared = !after.isEmpty && position(own + 1) == here
    cutSide(RingRange(from: range.from, to: here), places: before, into: partsBefore, position, &parts)
    cutSide(
      RingRange(from: isShared ? here : here &+ 1, to: range.to), places: after, into: fanOut - partsBefore, position,
      &parts)
    return parts
  }

  private static func cutSide(
    _ range: RingRange, places: Range<Int>, into limit: Int, _ position: (Int) -> UInt32, _ parts: inout Parts
  ) {
    let count = min(limit, places.count)
    guard count > 0 else { return }
    for part in 0..<count {
      let start = places.lowerBound + places.count * part / count
      let end = places.lowerBound + places.count * (part + 1) / count
      let from = part == 0 ? range.from : position(start)
      let to = part == count - 1 ? range.to : position(end)
      // A range whose two ends are equal would mean the whole ring, so its end moves up by one.
      parts.append(Part(range: RingRange(from: from, to: from == to ? from &+ 1 : to), places: start..<end))
    }
  }

  /// The parts of a cut range, at most `fanOut`, stored without an allocation.
  package struct Parts: RandomAccessCollection, Sendable {
    private var first = vacant
    private var second = vacant
    private var third = vacant
    private var fourth = vacant
    package private(set) var count = 0

    private static let vacant = Part(range: RingRange(from: 0, to: 0), places: 0..<0)

    package var startIndex: Int { 0 }
    package var endIndex: Int { count }

    package subscript(position: Int) -> Part {
      switch position {
      case 0: first
      case 1: second
      case 2: third
      default: fourth
      }
    }

    fileprivate mutating func append(_ part: Part) {
      switch count {
      case 0: first = part
      case 1: second = part
      case 2: third = part
      case 3: fourth = part
      default: return
      }
      count += 1
    }
  }
}
