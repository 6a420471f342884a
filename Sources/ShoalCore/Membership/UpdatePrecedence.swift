/// Decides which of two reports about one member's status is believed. A report that the member has left always wins.
/// Then the higher incarnation wins, and then the worse status: dead over suspect over alive.
///
/// So all members come to the same result, in whatever order and however often reports arrive. (SWIM §4.2, with `left`
/// made final.)
package struct UpdatePrecedence: Hashable, Comparable, Sendable, BitwiseCopyable {
  package let isFinal: Bool
  package let incarnation: UInt64
  package let rank: UInt8

  package init(status: MemberStatus, incarnation: UInt64) {
    isFinal = status == .left
    // All reports that a member has left rank equally, so the first one is kept.
    self.incarnation = status == .left ? 0 : incarnation
    rank = status == .left ? 0 : status.rawValue
  }

  package static func < (left: UpdatePrecedence, right: UpdatePrecedence) -> Bool {
    if left.isFinal != right.isFinal { return right.isFinal }
    return (left.incarnation, left.rank) < (right.incarnation, right.rank)
  }
}
