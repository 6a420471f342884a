#if Tools
import Foundation
package import NIOSSL
package import Shoal

/// A client for the HTTP API of an agent. The command line is built on it.
package struct AdminClient: Sendable {
  package let address: AdminAddress
  package let token: AdminToken?
  /// Longest time for a request, from connecting to the last byte of the answer.
  package let timeout: Duration
  /// Longest silence of an agent that streams messages or events. Beyond it the stream fails.
  package let silenceLimit: Duration
  /// The settings of TLS; nil for plain HTTP.
  package let tls: NIOSSLContext?

  package init(
    address: AdminAddress, token: AdminToken? = nil, timeout: Duration = .seconds(5),
    silenceLimit: Duration = .seconds(15), tls: NIOSSLContext? = nil
  ) {
    self.address = address
    self.token = token
    self.timeout = timeout
    self.silenceLimit = silenceLimit
    self.tls = tls
  }

  package func health() async throws(AdminError) -> HealthReport {
    do { return try await ask("GET", "/v1/health", for: HealthReport.self) } catch {
      guard error.code == .unknownMember else { throw error }
      throw AdminError(.refused, "The agent at \(address) runs a release before 0.3, and cannot tell; ask another one.")
    }
  }

  /// Why a member should not be restarted now; nil when a restart is safe.
  ///
  /// - Parameter member: the member's name; nil for any member.
  package func risk(of member: String?) async throws(AdminError) -> String? {
    let path = "/safe" + (member.map { "?member=\(Self.encoded($0))" } ?? "")
    let answer = try await perform("GET", path)
    if answer.status == 200 { return nil }
    guard answer.status == 503, let report = try? ReportCoding.decode(ErrorReport.self, from: answer.body),
      report.notJoined != true
    else { throw refusal(answer) }
    return report.error
  }

  /// Fetches the pool of the members with some tags.
  package func pool(tagged tags: [(key: String, value: String)]) async throws(AdminError) -> PoolReport {
    let query = tags.map { "tag=\(Self.encoded("\($0.key)=\($0.value)"))" }.joined(separator: "&")
    do { return try await ask("GET", "/v1/pool" + (query.isEmpty ? "" : "?\(query)"), for: PoolReport.self) } catch {
      guard error.code == .unknownMember else { throw error }
      throw AdminError(
        .refused,
        "The agent at \(address) runs a release before 0.7, and has no pools. Upgrade it, or use --available --trusted."
      )
    }
  }

  /// Fetches all members. In pages, so that no answer of a large cluster takes too long.
  package func members(trusted: Bool = false) async throws(AdminError) -> MembersReport {
    let path = "/v1/members?pageSize=\(Self.membersPerPage)\(trusted ? "&trusted=true" : "")"
    var page: MembersReport
    do { page = try await ask("GET", path, for: MembersReport.self) } catch {
      // Agents before 0.4 refuse the parameter.
      guard error.code == .refused, !error.mayPass else { throw error }
      guard !trusted else {
        throw AdminError(
          .refused,
          "The agent at \(address) runs a release before 0.6, and has no trusted list. Upgrade it, or leave out --trusted."
        )
      }
      return try await ask("GET", "/v1/members", for: MembersReport.self)
    }
    var all = page
    all.members = []
    while true {
      all.append(page)
      guard let token = page.nextPageToken else { return all }
      page = try await ask("GET", "\(path)&pageToken=\(Self.encoded(token))", for: MembersReport.self)
      guard page.nextPageToken.map({ $0 > token }) ?? true, all.members.count < Self.memberLimit else {
        throw notAnAgent
      }
    }
  }

  /// Asks how the member with this name, and former members with this name, came to their status.
  ///
  /// - Throws: `.unknownMember` when the agent has no record under that name.
  package func explanation(of name: String) async throws(AdminError) -> MemberStatusExplanation {
    try await ask("GET", "/v1/members/\(Self.encoded(name))", for: MemberStatusExplanation.self)
  }

  /// Returns the metadata of a member.
  ///
  /// - Throws: `.unknownMember` when the agent knows no living member under that name; `.refused` when its metadata has
  ///   not come yet.
  package func metadata(of name: String) async throws(AdminError) -> [UInt8] {
    [UInt8](try await ask("GET", "/v1/members/\(Self.encoded(name))/metadata").body)
  }

  /// Escapes a text for a path or a query, so that none of its characters has a special meaning.
  static func encoded(_ text: String) -> String {
    // Never nil, since a String is valid Unicode.
    text.addingPercentEncoding(withAllowedCharacters: .alphanumerics) ?? text
  }

  /// Details of the members, such as their memory, for which the agent asks each of them. The answer takes up to 2 s
  /// while a member is silent.
  package func details() async throws(AdminError) -> ClusterMemberStatsReport {
    try await ask("GET", "/v1/details", for: ClusterMemberStatsReport.self)
  }

  package func myself() async throws(AdminError) -> SelfReport {
    try await ask("GET", "/v1/self", for: SelfReport.self)
  }

  package func coordinator() async throws(AdminError) -> CoordinatorReport {
    try await ask("GET", "/v1/coordinator", for: CoordinatorReport.self)
  }

  package func coordinatorHistory() async throws(AdminError) -> CoordinatorHistoryReport {
    try await ask("GET", "/v1/coordinator/history", for: CoordinatorHistoryReport.self)
  }

  package func placement() async throws(AdminError) -> PlacementReport {
    try await ask("GET", "/v1/placement", for: PlacementReport.self)
  }

  package func placement(of key: String, inStore store: String? = nil) async throws(AdminError) -> KeyPlacementReport {
    let query = store.map { "?store=\(Self.encoded($0))" } ?? ""
    return try await ask("GET", "/v1/placement/\(Self.encoded(key))\(query)", for: KeyPlacementReport.self)
  }

  /// Makes the agent leave its cluster. Returns when the other members have been told.
  package func leave() async throws(AdminError) -> LeaveReport {
    try await ask("POST", "/v1/leave", for: LeaveReport.self)
  }

  // MARK: Actions of operators

  /// Makes the agent drain, for maintenance. Returns when the drain has begun; the agent may still coordinate then.
  ///
  /// - Parameter timeout: how long it may stay coordinator while fencing tokens are in use, in seconds.
  package func drain(timeout: Double, reason: String? = nil, persists: Bool = false) async throws(AdminError)
    -> DrainReport
  {
    try await ask("POST", "/v1/\(Self.drain(timeout, reason, persists))", for: DrainReport.self)
  }

  /// Drains another member, or ends its drain. Returns when the member has begun to drain, or has ended its drain.
  ///
  /// - Parameter timeout: how long it may stay coordinator while fencing tokens are in use, in seconds; nil to end the
  ///   drain.
  package func drain(_ name: String, timeout: Double?, reason: String? = nil, persists: Bool = false)
    async throws(AdminError) -> RemoteDrainReport
  {
    let operation = timeout.map { Self.drain($0, reason, persists) } ?? "undrain"
    return try await ask("POST", "/v1/members/\(Self.encoded(name))/\(operation)", for: RemoteDrainReport.self)
  }

  private static func drain(_ timeout: Double, _ reason: String?, _ persists: Bool) -> String {
    "drain?timeout=\(timeout)" + (reason.map { "&reason=\(encoded($0))" } ?? "") + (persists ? "&persist=true" : "")
  }

  package func roundTrips() async throws(AdminError) -> RoundTripMatrix {
    try await ask("GET", "/v1/rtt", for: RoundTripMatrix.self)
  }

  package func drainProgress(of name: String) async throws(AdminError) -> RemoteDrainReport {
    try await ask("GET", "/v1/members/\(Self.encoded(name))/drain", for: RemoteDrainReport.self)
  }

  /// - Parameter timeout: in seconds.
  package func trace(sample: Int, timeout: Int) async throws(AdminError) -> GossipTraceReport {
    try await ask("POST", "/v1/trace?sample=\(sample)&timeout=\(timeout)", for: GossipTraceReport.self)
  }

  package func drainProgress() async throws(AdminError) -> DrainReport {
    try await ask("GET", "/v1/drain", for: DrainReport.self)
  }

  package func undrain() async throws(AdminError) -> DrainReport {
    try await ask("POST", "/v1/undrain", for: DrainReport.self)
  }

  /// Ends the agent's term as coordinator. Returns when the next term has started, or after 10 s without a coordinator.
  ///
  /// - Throws: `.refused` when the agent does not coordinate, or when no other member may.
  package func abdicate() async throws(AdminError) -> StepDownReport {
    try await ask("POST", "/v1/abdicate", for: StepDownReport.self)
  }

  /// Forces an election of the coordinator, under a higher epoch. Returns when the coordinator is in office.
  ///
  /// - Throws: `.refused` when none takes office within 10 s, or when no member may coordinate.
  package func elect() async throws(AdminError) -> ElectionReport {
    try await ask("POST", "/v1/elect", for: ElectionReport.self)
  }

  /// Removes a member from the cluster for good.
  ///
  /// - Throws: `.unknownMember` when the agent knows no member of that name; `.refused` for the agent itself and for a
  ///   member that has left.
  package func evict(_ name: String) async throws(AdminError) -> EvictionReport {
    try await ask("POST", "/v1/members/\(Self.encoded(name))/evict", for: EvictionReport.self)
  }

  /// Makes the agent read its settings again.
  ///
  /// - Throws: `.refused` with the reason when the settings are wrong, and when the agent has no settings to read.
  package func reload() async throws(AdminError) -> ReloadReport {
    try await ask("POST", "/v1/reload", for: ReloadReport.self)
  }

  /// Changes some of the agent's tags; an empty value removes the tag.
  package func setTags(_ changes: [String: String], persists: Bool = false) async throws(AdminError) -> TagsReport {
    let query = changes.sorted { $0.key < $1.key }.map { name, value in
      "set=" + Self.encoded("\(name)=\(value)")
    }
    return try await ask(
      "POST", "/v1/tags?\(query.joined(separator: "&"))\(persists ? "&persist=true" : "")", for: TagsReport.self)
  }

  // MARK: Encryption keys of the cluster

  package func keys() async throws(AdminError) -> KeysReport { try await ask("GET", "/v1/keys", for: KeysReport.self) }

  /// Makes all members accept one more key.
  ///
  /// - Throws: `.refused` when there are too many keys, or while members have not acknowledged the last change of keys.
  package func installKey(_ key: ClusterKey) async throws(AdminError) -> KeysReport {
    try await ask("POST", "/v1/keys", body: Data(key.base64.utf8), for: KeysReport.self)
  }

  package func useKey(_ id: ClusterKey.ID) async throws(AdminError) -> KeysReport {
    try await ask("POST", "/v1/keys/\(id)/use", for: KeysReport.self)
  }

  package func removeKey(_ id: ClusterKey.ID) async throws(AdminError) -> KeysReport {
    try await ask("POST", "/v1/keys/\(id)/remove", for: KeysReport.self)
  }

  // MARK: Messages

  /// Sends a text to a member. Returns when the agent has queued the text, or with `awaitingReceipt` when the member's
  /// process has it.
  ///
  /// - Throws: `.unknownMember` when the agent knows no living member under that name; `.refused` when the member did
  ///   not get the text.
  package func send(
    _ text: String, to name: String, awaitingReceipt: Bool = false
  ) async throws(AdminError) -> SendReport {
    let query = awaitingReceipt ? "?acknowledged=true" : ""
    return try await ask(
      "POST", "/v1/members/\(Self.encoded(name))/messages\(query)", body: Data(text.utf8), for: SendReport.self)
  }

  /// Sends a text to all members, or publishes it to a topic. Returns when every recipient has the text, or when the
  /// agent stops waiting.
  package func broadcast(_ text: String, topic: Topic? = nil) async throws(AdminError) -> BroadcastReport {
    try await ask(
      "POST", "/v1/broadcast\(Self.query(topic.map { [$0] } ?? []))", body: Data(text.utf8), for: BroadcastReport.self)
  }

  /// Measures one round trip from the agent to a member over UDP, and one over TCP.
  package func ping(_ name: String) async throws(AdminError) -> RoundTripReport {
    try await ask("POST", "/v1/members/\(Self.encoded(name))/ping", for: RoundTripReport.self)
  }

  /// Passes every message that the agent receives from now on to `body`, until the task is cancelled.
  ///
  /// - Parameter topics: topics to listen to, instead of messages without a topic. All must have the same delivery
  ///   order. Default: none.
  /// - Throws: `AdminError`, with `.noAgent` when the agent has ended the stream; `CancellationError`; what `body`
  ///   throws.
  package func listen(
    to topics: [Topic] = [], hearsLocal: Bool = false, _ body: (ReceivedMessageReport) async throws -> Void
  )
    async throws
  {
    let query = Self.query(topics) + (hearsLocal ? "\(topics.isEmpty ? "?" : "&")local=true" : "")
    let answer: HTTPAnswer
    do {
      answer = try await AdminHTTPTransport(address: address, timeout: timeout, silenceLimit: silenceLimit, tls: tls)
        .performStreaming("POST", "/v1/listen\(query)", headers: headers) { line in
          guard let report = try? ReportCoding.decode(ReceivedMessageReport.self, from: line) else { throw notAnAgent }
          try await body(report)
        }
    } catch let error as AdminHTTPTransport.Failure {
      throw Self.failure(error, at: address)
    }
    guard answer.status == 200 else { throw refusal(answer) }
    throw AdminError(.noAgent, "The agent at \(address) has stopped.")
  }

  /// Passes all members, and then every event of the agent's cluster, to `body` until the task is cancelled.
  ///
  /// - Throws: `AdminError`, with `.noAgent` when the agent has stopped; `CancellationError`; what `body` throws.
  package func watch(_ body: (EventReport) async throws -> Void) async throws {
    var answer = try await watch("/v1/events?pageSize=\(Self.membersPerPage)", body)
    // Agents before 0.4 refuse the parameter.
    if answer.status == 400 { answer = try await watch("/v1/events", body) }
    guard answer.status == 200 else { throw refusal(answer) }
    throw AdminError(.noAgent, "The agent at \(address) has stopped.")
  }

  private func watch(_ path: String, _ body: (EventReport) async throws -> Void) async throws -> HTTPAnswer {
    var members: [MemberReport] = []
    do {
      return try await AdminHTTPTransport(address: address, timeout: timeout, silenceLimit: silenceLimit, tls: tls)
        .performStreaming("GET", path, headers: headers) { line in
          let prefix = Data("data: ".utf8)
          guard line.starts(with: prefix) else { return }
          guard var event = try? ReportCoding.decode(EventReport.self, from: Data(line.dropFirst(prefix.count))) else {
            throw notAnAgent
          }
          if let page = event.members {
            members += page
            guard members.count <= Self.memberLimit else { throw notAnAgent }
            guard event.more != true else { return }
            (event.members, members) = (members, [])
          }
          try await body(event)
        }
    } catch let error as AdminHTTPTransport.Failure {
      throw Self.failure(error, at: address)
    }
  }

  // MARK: Helpers

  private static let membersPerPage = 5_000
  /// More members than any agent knows, living and departed together.
  private static let memberLimit = 4_000_000

  private static func query(_ topics: [Topic]) -> String {
    guard let order = topics.first?.order else { return "" }
    let names = topics.map { ($0.isFilter ? "filter=" : "topic=") + encoded($0.name) }
    // `order` is left out for the default order, because agents of Shoal 0.1 do not know the parameter.
    return "?" + (order == .fifo ? names : names + ["order=\(order)"]).joined(separator: "&")
  }

  var headers: [(String, String)] { token.map { [("Authorization", $0.bearer)] } ?? [] }

  func ask<Report: Decodable>(
    _ method: String, _ path: String, body: Data = Data(), for type: Report.Type
  ) async throws(AdminError) -> Report {
    let answer = try await ask(method, path, body: body)
    do {
      return try ReportCoding.decode(type, from: answer.body)
    } catch {
      throw notAnAgent
    }
  }

  func ask(_ method: String, _ path: String, body: Data = Data()) async throws(AdminError) -> HTTPAnswer {
    let answer = try await perform(method, path, body: body)
    guard answer.status == 200 || answer.status == 204 else { throw refusal(answer) }
    return answer
  }

  /// Sends a request, and returns the answer with any status.
  func perform(_ method: String, _ path: String, body: Data = Data(), headers further: [(String, String)] = [])
    async throws(AdminError) -> HTTPAnswer
  {
    do {
      return try await AdminHTTPTransport(address: address, timeout: timeout, tls: tls)
        .perform(method, path, headers: headers + further, body: body)
    } catch { throw Self.failure(error, at: address) }
  }

  func refusal(_ answer: HTTPAnswer) -> AdminError {
    guard let report = try? ReportCoding.decode(ErrorReport.self, from: answer.body) else { return notAnAgent }
    switch answer.status {
    case 401:
      return token == nil
        ? AdminError(.noToken, "The agent at \(address) requires an access token; pass a token file with --token-file.")
        : AdminError(.wrongToken, "The agent at \(address) rejected the access token.")
    case 404: return AdminError(.unknownMember, report.error)
    case 503 where report.notJoined == true: return AdminError(.notJoined, report.error)
    default:
      return AdminError(
        .refused, "The agent at \(address) refused: \(report.error)", mayPass: [429, 503, 504].contains(answer.status))
    }
  }

  var notAnAgent: AdminError {
    AdminError(.notAnAgent, "The server at \(address) is not a Shoal agent; check --admin or SHOAL_ADMIN.")
  }

  static func failure(_ error: AdminHTTPTransport.Failure, at address: AdminAddress) -> AdminError {
    switch error {
    case .unreachable(let reason):
      AdminError(
        .noAgent,
        "No agent answers at \(address): \(reason). Start one with \"shoal agent\", or name its address with --admin "
          + "or SHOAL_ADMIN.")
    case .timeout:
      AdminError(.noAgent, "The agent at \(address) did not answer in time; it may be paused or overloaded.")
    case .invalid:
      AdminError(
        .notAnAgent,
        "The server at \(address) is not a Shoal agent, or is served over TLS; check --admin, and give --tls-ca if so."
      )
    case .untrusted(let reason):
      AdminError(
        .untrusted,
        "No secure connection to the agent at \(address): \(reason). Check --tls-ca, --tls-cert and --tls-key.")
    case .silent(let span):
      AdminError(
        .noAgent, "The agent at \(address) has sent nothing for \(span); it is paused, overloaded or unreachable.")
    case .brokenOff:
      AdminError(.noAgent, "The agent at \(address) closed the connection; it was killed or crashed.")
    }
  }
}
#endif
