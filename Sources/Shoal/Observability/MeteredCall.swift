import ShoalCore

/// A kind of call of the data path. Each has a histogram of its durations, and counts its errors by a fixed list of
/// reasons. So no key, store or member becomes a label.
package enum MeteredCall: Int, Sendable, CaseIterable {
  case storeRead, storeWrite, storeList, lock, job, request, diskSync, httpCall, httpWait
  /// The way of a membership update from its origin to this member. It has no errors.
  case update

  /// The label `reason` of an error.
  package enum Failure: String, Sendable {
    case unavailable, full, timeout, failed, held, lost, client, server
  }

  /// The names and texts that the kinds of one metric share.
  struct Family {
    let histogram: (name: String, help: String)
    var errors: (name: String, help: String)?
    var reasons: [Failure] = []
    /// The upper bounds of the buckets.
    var bounds = Self.nanoseconds([0.25, 1, 2.5, 5, 10, 25, 50, 100, 250, 1_000, 2_500, 5_000, 15_000])

    fileprivate static let longBounds = nanoseconds([1, 10, 100, 1_000, 5_000, 15_000, 60_000, 300_000, 3_600_000])
    fileprivate static let updateBounds = nanoseconds([1, 5, 10, 25, 50, 100, 250, 1_000, 5_000])

    private static func nanoseconds(_ milliseconds: [Double]) -> [Nanoseconds] {
      milliseconds.map { Nanoseconds($0 * 1e6) }
    }
  }

  var labels: [String: String] {
    switch self {
    case .storeRead: ["operation": "read"]
    case .storeWrite: ["operation": "write"]
    case .storeList: ["operation": "list"]
    case .httpCall: ["kind": "call"]
    case .httpWait: ["kind": "wait"]
    case .lock, .job, .request, .diskSync, .update: [:]
    }
  }

  var family: Family {
    switch self {
    case .storeRead, .storeWrite, .storeList:
      Family(
        histogram: (
          "store_call_seconds",
          "Duration of store calls by this member, also for its clients: read, write, or list (one for each partition)."
        ),
        errors: (
          "store_call_errors",
          "Store calls that failed: unavailable (no owner, or too few replicas), timeout (no answer), full, or failed (an update)."
        ),
        reasons: [.unavailable, .timeout, .full, .failed])
    case .lock:
      Family(
        histogram: ("lock_wait_seconds", "Time that callers at this member waited until they had a lock."),
        errors: (
          "lock_errors",
          "Attempts to take a lock that ended with held (by another) or failed (the store), and times that a holder found its lock lost."
        ),
        reasons: [.held, .failed, .lost], bounds: Family.longBounds)
    case .job:
      Family(
        histogram: (
          "job_seconds", "Duration of job runs. For a worker that renews its lease by HTTP, the time since it last did."
        ),
        errors: ("job_errors", "Job runs that failed, and times that a worker found its lease lost."),
        reasons: [.failed, .lost], bounds: Family.longBounds)
    case .request:
      Family(
        histogram: ("request_seconds", "Time from the application's requests to their replies or errors."),
        errors: (
          "request_errors", "Requests without a reply: unavailable (the receiver), timeout, or failed (the handler)."
        ),
        reasons: [.unavailable, .timeout, .failed])
    case .diskSync:
      Family(
        histogram: ("disk_sync_seconds", "Time to write and sync a change of the state file, the store file or a log."),
        errors: ("disk_sync_errors", "Writes to the state file, the store file or a log that failed."),
        reasons: [.failed])
    case .httpCall, .httpWait:
      Family(
        histogram: (
          "http_request_seconds",
          "Time until the HTTP API began its answer, without probes. Requests that may wait for a lock, a job or a change are of the kind wait."
        ),
        errors: ("http_request_errors", "Answers of the HTTP API with the status 4xx (client) or 5xx (server)."),
        reasons: [.client, .server])
    case .update:
      Family(
        histogram: (
          "update_delay_seconds",
          "Time that membership updates took from their origin to this member, summed up along their way."
        ), bounds: Family.updateBounds)
    }
  }
}
