/// Counters of a broadcaster since it started.
package struct BroadcastCounters: Sendable, Equatable {
  package var published: UInt64 = 0
  package var received: UInt64 = 0
  package var relayed: UInt64 = 0
  package var duplicates: UInt64 = 0
  /// Publications of other members that never arrived here.
  package var missed: UInt64 = 0
  /// Members that got a publication another way, because their relay was gone or silent.
  package var rerouted: UInt64 = 0
  package var malformed: UInt64 = 0
  /// Publications dropped because their publisher or sender is not a member.
  package var ofUnknownPublishers: UInt64 = 0
  /// Publications that this member has numbered as coordinator, in totally ordered topics.
  package var ordered: UInt64 = 0
  /// Number of times that this member has fallen out of total order, and missed publications.
  package var ordersBroken: UInt64 = 0

  package init() {}

  /// Every counter under the name that API and CLI show.
  package var all: [(name: String, value: UInt64)] {
    [
      ("publications_published", published), ("publications_received", received), ("publications_relayed", relayed),
      ("publications_duplicate", duplicates), ("publications_missed", missed), ("publications_rerouted", rerouted),
      ("publications_malformed", malformed), ("publications_of_strangers", ofUnknownPublishers),
      ("publications_ordered", ordered), ("orders_broken", ordersBroken),
    ]
  }
}
