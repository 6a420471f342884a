import ShoalCore
import Testing

/// `VoterListRule`, in every state of a member and for every offer within a small space.
@Suite struct VoterListRuleTests {
  private struct Offer {
    let rule: VoterListRule
    let list: VoterSet
    let source: VoterListRule.Source

    var isAccepted: Bool { rule.accepts(list, from: source) }
  }

  private static let clusters = [nil, ClusterUID(1), ClusterUID(2)]

  private static let offers: [Offer] = {
    var lists: [VoterSet] = []
    for (change, epoch) in [(0, 0), (1, 5), (2, 5), (2, 6), (3, 6)] as [(UInt32, UInt64)] {
      for names in [[], [1, 2, 3], [1, 2, 4]] as [[UInt64]] {
        lists += clusters.map { VoterSet(change: change, epoch: epoch, size: 3, names: names, cluster: $0) }
      }
    }
    var rules: [VoterListRule] = []
    for known in [nil] + lists.filter({ !$0.names.isEmpty }) {
      for (knowsTerms, hasFollowed) in [(false, false), (false, true), (true, false), (true, true)] {
        rules += clusters.prefix(knowsTerms ? 2 : 1).map {
          VoterListRule(known: known, knowsTerms: knowsTerms, cluster: $0, hasFollowed: hasFollowed)
        }
      }
    }
    return rules.flatMap { rule in
      lists.flatMap { list in VoterListRule.Source.allCases.map { Offer(rule: rule, list: list, source: $0) } }
    }
  }()

  /// Expects that some offers meet a condition, and that all of those are accepted, or all refused.
  private func expect(accepted: Bool, where condition: (Offer) -> Bool) {
    let offers = Self.offers.filter(condition)
    let wrong = offers.first { $0.isAccepted != accepted }
    #expect(!offers.isEmpty && wrong == nil, "\(String(describing: wrong))")
  }

  @Test("an empty list, and one of another cluster, is never taken")
  func foreign() {
    expect(accepted: false) { $0.list.names.isEmpty }
    expect(accepted: false) { $0.rule.cluster != nil && $0.list.cluster != nil && $0.list.cluster != $0.rule.cluster }
  }

  @Test("a member never goes back to a list with fewer changes")
  func monotonic() { expect(accepted: false) { $0.list.change < $0.rule.known?.change ?? 0 } }

  @Test("a member that has only heard the UID takes no list from before the UID")
  func beforeUID() { expect(accepted: false) { $0.rule.cluster != nil && !$0.rule.hasFollowed && $0.list.change < 2 } }

  @Test("after the first coordinator, no founder brings a list, and only a majority replaces the first one by another")
  func noSecondFounding() {
    expect(accepted: false) { $0.rule.knowsTerms && $0.rule.known == nil && $0.source == .founder }
    expect(accepted: false) {
      $0.rule.knowsTerms && $0.rule.known?.change == 0 && $0.list.change == 0 && $0.list.names != $0.rule.known?.names
        && $0.source != .majority
    }
  }

  @Test("of two changes of one list, only that of the later coordinator is taken, unless a majority has the other")
  func rivalChanges() {
    func isRival(_ offer: Offer) -> Bool {
      guard let known = offer.rule.known, offer.rule.fitsCluster(offer.list) else { return false }
      return known.change > 0 && known.change == offer.list.change && known.names != offer.list.names
    }
    expect(accepted: true) { isRival($0) && ($0.source == .majority || $0.list.epoch > $0.rule.known?.epoch ?? 0) }
    expect(accepted: false) { isRival($0) && $0.source != .majority && $0.list.epoch <= $0.rule.known?.epoch ?? 0 }
  }

  @Test("a later list is taken from any member, and a first list yields to a witness before the first coordinator")
  func progress() {
    expect(accepted: true) { $0.rule.fitsCluster($0.list) && $0.list.change > $0.rule.known?.change ?? .max }
    expect(accepted: true) { $0.rule.fitsCluster($0.list) && $0.rule.known == nil && $0.source != .founder }
    expect(accepted: true) {
      $0.rule.fitsCluster($0.list) && !$0.rule.knowsTerms && $0.rule.known?.change == 0 && $0.source == .witness
    }
  }
}
