/// A request that a client sends to a member itself, and the names of such requests.
package struct ClientRequest {
  let item: MessageReceiver.Item

  /// Calls a store for the client. The request is a `ProxiedStoreRequest`. The answer is a `StoreOutcome`, or empty when the
  /// member has no stores.
  static let store = "shoal/store"
  /// Asks which members have which keys. The request is the version of the partition map that the client has, as text.
  /// The answer is a `PartitionMapResponse`.
  static let placement = "shoal/placement"
  /// Asks for publications. The request is a `TopicPollRequest`, and the answer a `TopicPollResponse`.
  static let topics = "shoal/topics"
  /// Publishes for the client. The request is a `ClientPublication`, and the answer its `Outcome`.
  static let publish = "shoal/publish"
}
