#if Tools
import Foundation
import ShoalRecipes

/// `PUT /v1/locks/{name}`: the client has the lock.
package struct LockReport: Codable, Sendable, Hashable {
  /// The holder's fencing token: a number that is higher than those of all holders before. Requests that renew or
  /// release the lock must name it.
  package var token: UInt64
  /// How long the client may work unless it renews the lock, in seconds. A tenth of the lease later, others can take
  /// the lock.
  package var timeLeft: Double
  /// Why the lock may have two holders. An agent without a quorum gives this once, when it has other members.
  package var warning: String?

  init(_ grant: LeasedLock.Grant) {
    token = grant.token
    timeLeft = grant.timeLeft / .seconds(1)
  }
}

/// `GET /v1/locks/{name}`: who holds a lock. Holders at members of 0.5 leave fewer fields.
package struct HeldLockReport: Codable, Sendable, Hashable {
  package var name: String
  package var token: UInt64?
  /// When the lock was taken, in milliseconds since 1970.
  package var since: UInt64?
  /// The member at which the lock was taken.
  package var member: String?
  /// What the client has said about itself.
  package var holder: String?
  /// Seconds until others can take the lock, unless it is renewed.
  package var timeLeft: Double?

  init(_ lock: LockStatus) {
    (name, token, member, holder) = (lock.name, lock.origin.token, lock.origin.member, lock.origin.description)
    since = lock.since.map { UInt64(($0 / .milliseconds(1)).rounded()) }
    timeLeft = lock.timeLeft.map { $0 / .seconds(1) }
  }
}

/// `GET /v1/locks`: the locks that are held, sorted by name.
package struct LockListReport: Codable, Sendable, Hashable {
  package var locks: [HeldLockReport]
}

/// `GET /v1/topics`: the names of the durable topics, sorted.
package struct TopicListReport: Codable, Sendable, Hashable {
  package var topics: [String]
}

/// Answer to `POST /v1/limits/{name}/take`: whether a use is within the limit.
package struct RateLimitDecisionReport: Codable, Sendable, Hashable {
  /// Whether the limit allows the use, which is then counted.
  package var allowed: Bool
  /// After a refusal: seconds until the limit allows the next use. Absent in JSON otherwise.
  package var retryAfter: Double?
}

/// `POST /v1/jobs/{scheduler}/take`: a job that the client has to itself until its lease ends.
package struct LeasedJobReport: Codable, Sendable, Hashable {
  /// The job's name in its list.
  package var id: String
  package var job: ValidatedJobJSON
  /// The run's fencing token: a number that is higher than those of all earlier runs of this job. The request that
  /// reports the job as done must name it.
  package var token: UInt64

  /// The report as JSON, with the bytes of the job unchanged.
  var json: Data {
    get throws {
      try Data(#"{"id":"#.utf8) + ReportCoding.encode(id) + Data(#","job":"#.utf8) + job.bytes
        + Data(#","token":\#(token)}"#.utf8)
    }
  }
}
#endif
