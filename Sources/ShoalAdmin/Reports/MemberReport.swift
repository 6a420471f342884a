#if Tools
import HeapModule
package import Shoal
import ShoalCore

/// One member as the HTTP API and `--json` show it: the JSON of `Member`, and whether it is the member that was
/// asked.
@dynamicMemberLookup
package struct MemberReport: Codable, Sendable, Hashable {
  package let member: Member
  /// Whether this is the member that wrote the report. `self` in JSON.
  package let isSelf: Bool

  private enum Key: String, CodingKey {
    case isSelf = "self"
  }

  package init(_ member: Member, myself: NodeID) {
    self.member = member
    isSelf = member.id == myself
  }

  package subscript<Value>(dynamicMember path: KeyPath<Member, Value>) -> Value { member[keyPath: path] }

  package init(from decoder: any Decoder) throws {
    member = try Member(from: decoder)
    isSelf = try decoder.container(keyedBy: Key.self).decode(Bool.self, forKey: .isSelf)
  }

  package func encode(to encoder: any Encoder) throws {
    try member.encode(to: encoder)
    var container = encoder.container(keyedBy: Key.self)
    try container.encode(isSelf, forKey: .isSelf)
  }
}

/// `GET /v1/members`: all known members, the living first, each part sorted by name.
package struct MembersReport: Codable, Sendable, Hashable {
  /// A hash of the living members, in 16 hexadecimal digits. Members with equal digits see the same members.
  package var fingerprint: String
  /// Whether the peers that the reporting member heard from last have the same view of the members.
  package var converged: Bool
  /// Whether the reporting member hears no other one and takes itself for cut off. Its list of members may then be old.
  package var isolated: Bool
  /// True if the reporting member has verdicts that no other member has confirmed; see `Mesh.isViewDoubtful`. Otherwise
  /// absent.
  package var doubtful: Bool?
  package var members: [MemberReport]
  /// Where the next page begins. Absent in JSON on the last page, and without paging.
  package var nextPageToken: String?
  /// A hash of what callers use of the listed members, to wait for a change. Absent in pages.
  package var version: String?
  /// True if too few members are healthy, so that a list of available ones has impaired ones too. Otherwise absent.
  package var panic: Bool?
  /// The reporting member's `MeshConfiguration.panicThreshold`; absent for 0.
  package var panicThreshold: Double?

  /// Members in a page whose request names no size.
  private static let usualPageSize = 1_000

  /// - Parameter hash: returns what `versionHash(of:)` returns.
  package init(
    _ mesh: Mesh, selecting selection: MemberSelection = MemberSelection(),
    hashing hash: (Member) -> UInt64 = versionHash
  ) {
    let (members, isInPanic) = selection.apply(to: selection.known(at: mesh), by: mesh.poolRule)
    self.init(mesh, listing: members)
    version = Self.version(of: members.map(hash), marks: doubtful == true && !selection.isTrusted ? 1 : 0)
    panic = isInPanic ? true : nil
  }

  /// - Parameter marks: a number for what else the answer says.
  static func version(of hashes: [UInt64], marks: UInt64) -> String {
    Hexadecimal.digits(hashes.reduce(marks) { StableHash.combine($0, $1) })
  }

  /// A hash of what callers use of a member.
  package static func versionHash(of member: Member) -> UInt64 {
    let tags = member.tags.sorted { $0.key < $1.key }.map { "\($0.key.debugDescription)=\($0.value.debugDescription)" }
    let words = [
      "\(member.id) \(member.endpoint) \(member.status) \(member.isResponsive) \(member.flags.rawValue)",
      "\(member.impairments.rawValue) \(member.isDrained) \(member.metadataVersion)",
    ]
    return StableHash.hash(of: (words + tags).joined(separator: " "))
  }

  /// One page of the members, sorted by NodeID, or all members when neither size nor token is given. A change of status
  /// does not move a member to another page.
  ///
  /// - Parameter token: the `nextPageToken` of the previous page; nil or empty for the first page.
  package init(_ mesh: Mesh, selecting selection: MemberSelection, pageSize: Int?, after token: String?)
    throws(AdminFailure)
  {
    guard pageSize != nil || token != nil else {
      self.init(mesh, selecting: selection)
      return
    }
    let token = token ?? ""
    let last = token.isEmpty ? NodeID.unknown : NodeID(token)
    guard let last else {
      throw AdminFailure(.invalid, "pageToken is \(token.debugDescription), but must be the nextPageToken of a page.")
    }
    let selected = selection.isEmpty ? nil : MembersReport(mesh, selecting: selection)
    var rest = Heap((selected?.members.map(\.id) ?? mesh.readEngine { $0.knownIDs }).filter { $0 > last })
    let page = (0..<min(pageSize ?? Self.usualPageSize, rest.count)).compactMap { _ in rest.popMin() }
    let listed = Dictionary((selected?.members ?? []).map { ($0.id, $0.member) }) { first, _ in first }
    self.init(mesh, listing: page.compactMap { listed[$0] ?? mesh.member($0) })
    panic = selected?.panic
    if !rest.isEmpty { nextPageToken = page.last?.description }
  }

  /// Adds the next page. After the last one, the members are in the order of a report without pages.
  mutating func append(_ page: MembersReport) {
    members += page.members
    doubtful = doubtful ?? page.doubtful
    nextPageToken = page.nextPageToken
    guard nextPageToken == nil else { return }
    let keys = members.map { ($0.status.isLiving ? 0 : 1, $0.name, $0.id) }
    members = members.indices.sorted { keys[$0] < keys[$1] }.map { members[$0] }
  }

  private init(_ mesh: Mesh, listing listed: [Member]) {
    let myself = mesh.id
    fingerprint = Hexadecimal.digits(mesh.fingerprint)
    converged = mesh.isConverged
    isolated = mesh.isIsolated
    doubtful = mesh.isViewDoubtful ? true : nil
    panicThreshold = mesh.poolRule.panicThreshold == 0 ? nil : mesh.poolRule.panicThreshold
    members = listed.map { MemberReport($0, myself: myself) }
  }
}
#endif
