/// What a `subscribe` frame asks for.
package struct FeedSubscription: OptionSet, Sendable, BitwiseCopyable {
  package let rawValue: UInt8
  package init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The member list in pages, as soon as the receiver has all of it.
  package static let list = FeedSubscription(rawValue: 1)
  /// The records that the receiver gets in bulk from now on.
  package static let feed = FeedSubscription(rawValue: 2)
}
