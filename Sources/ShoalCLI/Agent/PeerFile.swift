#if Tools
import Foundation
import Logging
import Shoal
import ShoalAdmin
import ShoalCore
import ShoalInput
import ShoalOptions

/// The addresses of some members, kept beside the agent's token. After a restart the agent asks them as well, so that
/// it finds its cluster even if it has no seeds but itself.
struct PeerFile {
  /// Most addresses that are kept.
  private static let limit = 8

  private let path: String
  private let advertise: String?
  private let stateFile: String?
  private let hasSeeds: Bool

  /// Each combination of cluster, name, address and seeds has its own file, so an agent with other settings starts
  /// afresh. Nil for an agent that picks a free port, since others do not know its next one.
  init?(for member: MemberOptions) {
    guard !member.bindAddress.hasSuffix(":0") else { return nil }
    (advertise, stateFile, hasSeeds) = (member.advertise, member.coordination.stateFile, !member.seeds.isEmpty)
    let settings = [member.cluster, member.memberName, member.bindAddress] + member.seeds
    path =
      "\(AdminTokenFile.folder())/peers-\(String(StableHash.hash(of: settings.joined(separator: "\n")), radix: 16))"
  }

  /// The addresses in the file. A missing or damaged file has none, nor has one from before `shoal detach`.
  ///
  /// A file that was written at another address is ignored too, if the agent has seeds: the disk may be a copy, which
  /// must not lead into the cluster of the original. An agent without seeds would found a second cluster instead.
  func read(logger: Logger) -> [Endpoint] {
    if let detached = stateFile.flatMap(DetachedMemberFiles.time),
      let written = (try? FileManager.default.attributesOfItem(atPath: path))?[.modificationDate] as? Date,
      written < detached
    {
      return []
    }
    let lines = ((try? TextFile.read(path, limit: 4_096)) ?? "").split(whereSeparator: \.isNewline).map(String.init)
    let addresses = lines.compactMap { Endpoint($0) }
    guard hasSeeds, let before = lines.first(where: { $0.hasPrefix(Self.placeMark) }),
      let now = place(among: addresses),
      before != now
    else { return addresses }
    logger.notice(
      "this agent's address has changed, so it asks only its seeds; to use a former peer, run \"shoal join ADDRESS\"",
      metadata: ["before": "\(before.dropFirst(Self.placeMark.count))", "peers": "\(addresses)"])
    return []
  }

  private static let placeMark = "# written at "

  /// The line that says at which address the file was written; nil while this machine has no route to the peers.
  private func place(among addresses: [Endpoint]) -> String? {
    (advertise ?? addresses.first.flatMap(SourceAddress.towards)?.host).map { Self.placeMark + $0 }
  }

  /// Keeps the file up to date until the member stops.
  func follow(_ mesh: Mesh) async {
    var events = mesh.engineEvents.makeAsyncIterator()
    var kept: [Member] = []
    var written: [Endpoint] = []
    var revision: UInt64?
    repeat {
      // Choosing takes a pass over all members, so events that have waited together get one choice.
      let present = mesh.readEngine { $0.membersRevision }
      let isIncomplete = kept.count < Self.limit || kept.contains { mesh.member($0.id)?.status.isLiving != true }
      if isIncomplete, kept.isEmpty || revision != present { (kept, revision) = (Self.peers(of: mesh), present) }
      let addresses = kept.map(\.endpoint)
      // An agent that has met no member yet keeps the addresses from before its start.
      guard addresses != written, !addresses.isEmpty else { continue }
      written = addresses
      write(addresses)
    } while await Self.awaitEvent(&events, kept: &kept)
  }

  /// Waits for the next event, and returns false after the last one. A new coordinator may bring the first voters.
  private static func awaitEvent(_ events: inout MeshEvents.Iterator, kept: inout [Member]) async -> Bool {
    guard let event = await events.next() else { return false }
    if case .coordinatorChanged = event { kept = [] }
    return true
  }

  /// Voters come first, then living members. Members that have died or left count as well: this agent itself may be
  /// cut off, or all agents may be stopping.
  private static func peers(of mesh: Mesh) -> [Member] {
    let voters = Set(mesh.seats.compactMap(\.name))
    let departed = mesh.departed.filter { $0.status == .dead || $0.leaveReason == .left }
    var names: Set = [mesh.myself.name]
    let all = (mesh.members + departed.sorted { $0.seniority > $1.seniority }).filter { names.insert($0.name).inserted }
    return Array((all.filter { voters.contains($0.name) } + all.filter { !voters.contains($0.name) }).prefix(limit))
  }

  /// Failures are ignored, since the seeds still lead to the cluster.
  private func write(_ addresses: [Endpoint]) {
    try? FileManager.default.createDirectory(
      atPath: AdminTokenFile.folder(), withIntermediateDirectories: true, attributes: [.posixPermissions: 0o700])
    let lines = addresses.map(\.description) + [place(among: addresses)].compactMap(\.self)
    try? PrivateFile.replace(path, by: Data(lines.map { "\($0)\n" }.joined().utf8))
  }
}
#endif
