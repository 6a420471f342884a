#if Tools
import HTTPTypes
import NIOCore
package import Shoal
import ShoalCore
import Synchronization

/// The answers with lists of members and with pools, cached as bytes until they may have changed. All requests and all
/// waiting long polls share them.
package final class MemberAnswers: Sendable {
  package enum Query: Hashable {
    case list(MemberSelection)
    case pool(tags: [String: String], key: Key?)
  }

  /// A key whose owners are asked for. Keys are compared by their bytes, because their owners depend on those.
  package struct Key: Hashable {
    fileprivate let text: String

    package init(_ text: String) { self.text = text }

    package static func == (left: Key, right: Key) -> Bool { left.text.utf8.elementsEqual(right.text.utf8) }
  }

  package struct Answer: Sendable {
    /// The report's `version`, for which long polls wait to change.
    package let version: String
    let http: ReadyAnswer
    /// When the answer may change by time alone; nil if it cannot.
    fileprivate let validUntil: Instant?

    fileprivate init(json: [UInt8], version: String, validUntil: Instant? = nil) {
      var http = ReadyAnswer(json: json)
      http.add("ETag", Self.tag(of: version))
      (self.version, self.http, self.validUntil) = (version, http, validUntil)
    }

    package var json: String { String(buffer: http.body) }

    /// The answer for a client that has some version of the report, or none.
    func http(forClientWith known: String?) -> ReadyAnswer {
      known == version ? ReadyAnswer(.notModified, headers: [("ETag", Self.tag(of: version))]) : http
    }

    private static func tag(of version: String) -> String { "W/\"\(version)\"" }
  }

  /// All that an answer depends on, besides its query and the time.
  private struct Stamp: Equatable {
    let revision: UInt64
    let isConverged: Bool
    let isIsolated: Bool

    init(_ mesh: Mesh) {
      revision = mesh.viewRevision
      (isConverged, isIsolated) = mesh.readEngine { ($0.isConverged, $0.isIsolated) }
    }
  }

  /// The answers for one stamp.
  private struct Cache {
    /// Capacity in answers, and in their bytes. An answer that does not fit drops all others.
    private static let limits = (answers: 256, bytes: 32 << 20)

    private var stamp: Stamp?
    private(set) var answers: [Query: Answer] = [:]
    private var bytes = 0

    func answer(to query: Query, at stamp: Stamp) -> Answer? { self.stamp == stamp ? answers[query] : nil }

    mutating func insert(_ answer: Answer, to query: Query, at stamp: Stamp) {
      let added = answer.http.body.readableBytes
      let isFull = answers.count == Self.limits.answers || bytes + added > Self.limits.bytes
      if self.stamp != stamp || isFull { self = Cache() }
      self.stamp = stamp
      let former = answers.updateValue(answer, forKey: query)
      bytes += added - (former?.http.body.readableBytes ?? 0)
    }
  }

  package let members: EncodedMembers
  private let mesh: Mesh
  /// Queries with a key have a cache of their own, so that ever new keys do not drop the answers of long polls.
  private let caches = Mutex((withKey: Cache(), withoutKey: Cache()))

  package init(_ mesh: Mesh) { (self.mesh, members) = (mesh, EncodedMembers(mesh)) }

  /// The number of cached answers.
  package var count: Int { caches.withLock { $0.withKey.answers.count + $0.withoutKey.answers.count } }

  /// Returns the present answer if it is cached. The cost does not grow with the cluster.
  package func cachedAnswer(to query: Query) -> Answer? {
    let stamp = Stamp(mesh)
    guard let answer = withCache(for: query, { $0.answer(to: query, at: stamp) }) else { return nil }
    if let end = answer.validUntil, end <= mesh.meters.now { return nil }
    return answer
  }

  /// Returns the present answer. The first call after a change costs a pass over all members.
  package func answer(to query: Query) throws -> Answer {
    if let cached = cachedAnswer(to: query) { return cached }
    // The stamp is read first, so a change during the pass makes the answer outdated.
    let stamp = Stamp(mesh)
    let answer =
      switch query {
      case .list(let selection): try list(selection, at: stamp)
      case .pool(let tags, let key): try pool(tagged: tags, key: key?.text)
      }
    withCache(for: query) { $0.insert(answer, to: query, at: stamp) }
    return answer
  }

  /// Returns the JSON of a list of members.
  func json(of report: MembersReport) throws -> [UInt8] {
    var frame = report
    frame.members = []
    return try members.json(of: frame, filling: [("members", report.members)])
  }

  private func withCache<Result: Sendable>(for query: Query, _ body: (inout Cache) -> Result) -> Result {
    caches.withLock { if case .pool(_, .some) = query { body(&$0.withKey) } else { body(&$0.withoutKey) } }
  }

  private func list(_ selection: MemberSelection, at stamp: Stamp) throws -> Answer {
    var report = MembersReport(mesh, selecting: selection, hashing: versionHash)
    // These flags can change and change back during the pass.
    (report.converged, report.isolated) = (stamp.isConverged, stamp.isIsolated)
    return Answer(json: try json(of: report), version: report.version ?? "")
  }

  private func pool(tagged tags: [String: String], key: String?) throws -> Answer {
    let pool = mesh.pool(tagged: tags)
    let report = PoolReport(pool, key: key, at: mesh, hashing: versionHash)
    var (frame, validUntil) = (report, pool.validUntil)
    frame.members = []
    var lists = [("members", report.members)]
    if let owners = report.owners {
      frame.owners = []
      lists.append(("owners", owners))
    }
    if pool.members.isEmpty, let rest = mesh.timeWithoutPoolHistory {
      let withdrawn = (mesh.members + mesh.departed).filter { $0.standing == .withdrawn && $0.has(tags: tags) }
      frame.withdrawn = withdrawn.map(\.name)
      frame.unknownFor = rest / .seconds(1)
      // The answer counts down, so it is never used again.
      validUntil = .zero
    }
    return Answer(json: try members.json(of: frame, filling: lists), version: report.version, validUntil: validUntil)
  }

  private func versionHash(of member: Member) -> UInt64 {
    (try? members.entry(of: member).versionHash) ?? MembersReport.versionHash(of: member)
  }
}
#endif
