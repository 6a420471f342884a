#if Tools
import Foundation
import Shoal
import ShoalAdmin
import ShoalCore

/// The addresses of some members, kept beside the agent's token. After a restart the agent asks them as well, so that
/// it finds its cluster even if it has no seeds but itself.
struct PeerFile {
  /// Most addresses that are kept.
  private static let limit = 8

  private let path: String

  /// Each combination of cluster, name, address and seeds has its own file, so an agent with other settings starts
  /// afresh. Nil for an agent that picks a free port, since others do not know its next one.
  init?(for configuration: MeshConfiguration) {
    guard !configuration.bind.hasSuffix(":0") else { return nil }
    let settings = [configuration.clusterID, configuration.name, configuration.bind] + configuration.seeds
    path =
      "\(AdminTokenFile.folder())/peers-\(String(StableHash.hash(of: settings.joined(separator: "\n")), radix: 16))"
  }

  /// The addresses in the file. A missing or damaged file has none.
  func read() -> [Endpoint] {
    ((try? TextFile.read(path, limit: 4_096)) ?? "").split(whereSeparator: \.isNewline).compactMap {
      Endpoint(String($0))
    }
  }

  /// Keeps the file up to date until the member stops.
  func follow(_ mesh: Mesh) async {
    var events = mesh.engineEvents.makeAsyncIterator()
    var kept: [Member] = []
    var written = read()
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
    try? PrivateFile.replace(path, by: Data(addresses.map { "\($0)\n" }.joined().utf8))
  }
}
#endif
