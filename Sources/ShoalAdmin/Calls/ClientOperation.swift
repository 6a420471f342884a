#if Tools
/// What a client asks of a member, over HTTP or gRPC. Each operation has one role and one budget, in both protocols.
///
/// The raw value of an operation is the name of its call in `shoal.proto`, if it has one.
package enum ClientOperation: String, Sendable, CaseIterable {
  case listMembers = "ListMembers", watchEvents = "WatchEvents", findKey = "FindKey"
  case getPool = "GetPool", watchPool = "WatchPool"
  case send = "Send", ask = "Ask", broadcast = "Broadcast", publish = "Publish"
  case receive = "Receive", answer = "Answer", subscribe = "Subscribe"
  case getEntry = "GetEntry", setEntry = "SetEntry", removeEntry = "RemoveEntry"
  case listEntries = "ListEntries", watchEntries = "WatchEntries"
  case acquireLock = "AcquireLock", renewLock = "RenewLock", releaseLock = "ReleaseLock", takeLimit = "TakeLimit"
  case planJob = "PlanJob", forgetJob = "ForgetJob", takeJob = "TakeJob", finishJob = "FinishJob"
  case appendToTopic = "AppendToTopic", readTopic = "ReadTopic", setRetention = "SetRetention"
  case getTopic = "GetTopic", deleteTopic = "DeleteTopic", deleteConsumer = "DeleteConsumer"
  case fetchBatch = "FetchBatch", acknowledgeBatch = "AcknowledgeBatch", releaseBatch = "ReleaseBatch"
  case renewBatch = "RenewBatch"
  /// Waits for the next placement map or list of members, or keeps a stream of gRPC's health or reflection open.
  case awaitChange
  /// Reads all stores for an operator: a backup, or the list of stores, locks or topics.
  case surveyStores
  /// Reads the state of the cluster, such as its health, its metrics or its coordinator.
  case inspect
  /// The daily work of operators: drain, elect, change tags, reload, trace.
  case maintain
  /// Decisions about the cluster itself: change keys, evict members, stop agents.
  case administer

  /// The role that the client's token needs, and the budget in which the call counts while it is under way.
  ///
  /// Entries are the application's data, so even reading them needs `operate`. Calls without a budget are never refused
  /// for load: those that end a wait or keep a lease, those of operators, and streams, which have limits of their own.
  package var rule: (role: AccessRole, budget: APIConcurrencyLimits.Kind?) {
    switch self {
    case .listMembers, .watchEvents, .getPool, .inspect: (.read, nil)
    case .findKey: (.read, .ordinary)
    case .awaitChange, .watchPool: (.read, .watching)
    case .send, .broadcast, .publish: (.operate, .ordinary)
    case .getEntry, .setEntry, .removeEntry, .listEntries, .takeLimit, .planJob, .forgetJob: (.operate, .ordinary)
    case .appendToTopic, .readTopic, .setRetention, .getTopic, .deleteTopic, .deleteConsumer: (.operate, .ordinary)
    case .surveyStores: (.operate, .ordinary)
    case .acquireLock, .takeJob, .fetchBatch, .ask: (.operate, .waiting)
    case .renewLock, .releaseLock, .finishJob, .acknowledgeBatch, .releaseBatch, .renewBatch, .maintain: (.operate, nil)
    case .receive, .answer, .subscribe, .watchEntries: (.operate, nil)
    case .administer: (.admin, nil)
    }
  }

  /// Whether a token that is limited to stores may allow the operation.
  package var isAboutStores: Bool {
    [.findKey, .getEntry, .setEntry, .removeEntry, .listEntries, .watchEntries].contains(self)
  }
}
#endif
