import Logging
import ShoalCore

/// What an operator can do when members are gone for good.
extension Mesh {
  /// Restores a majority without the absent voters: the first two steps of `acceptDataLoss()`.
  func recoverQuorum() async throws(MeshError) {
    if mayFoundAgain { try await perform(.found) }
    guard phase == .admitted else { throw MeshError(.notMember, name: myself.name) }
    if let lost = try await deadVoters() { try await formQuorum(without: lost) }
  }

  /// Longest wait for a coordinator, and for other members to write their entries again.
  static let recoveryPatience = Duration.seconds(30)

  /// Whether this process finds no member of its cluster, and remembers a quorum from before its restart.
  package var mayFoundAgain: Bool {
    quorum != .none && driver.read { $0.findsNoMember } && !reignHistory.isEmpty
  }

  /// The votes whose voters are absent or silent, if the others cannot elect a coordinator; otherwise nil.
  package var lostVoters: [Seat]? {
    // An isolated member suspects no others, although none of them answers.
    let lost = isIsolated ? seats.filter { $0.name != myself.name } : missingVoters()
    guard phase == .admitted, var voters = voterCount() else { return nil }
    voters.missing = lost.map(\.description)
    return voters.canElect ? nil : lost
  }

  /// Returns `lostVoters` once all of them are declared dead. An isolated member takes 30 s for that.
  private func deadVoters() async throws(MeshError) -> [Seat]? {
    let end = clock.now + Self.recoveryPatience * 2
    while let silent = lostVoters?.first(where: \.isPresent) {
      guard clock.now < end, (try? await clock.sleep(for: .milliseconds(200))) != nil else {
        throw MeshError(.operationRefused, "\(silent) is unresponsive, but not declared dead; stop it, and try again")
      }
    }
    return lostVoters
  }

  private func formQuorum(without lost: [Seat]) async throws(MeshError) {
    // A server whose settings differ from those of the lost voters is no candidate yet.
    guard let named = driver.read({ $0.namedCoordinator ?? ($0.isServer ? $0.myself.id : nil) }).flatMap(member) else {
      throw MeshError(
        .operationRefused, "no member may coordinate; start or undrain a server, and recover the cluster there")
    }
    let (events, before) = (events.makeAsyncIterator(), reignHistory.last?.reign.epoch ?? 0)
    if named.id == id { try await forceQuorum() } else { try await operate(.formQuorum, on: named) }
    guard await reign(above: before, timeout: Self.recoveryPatience, in: events) != nil else {
      throw MeshError(.operationRefused, "the remaining voters have elected no coordinator; run \"shoal status\"")
    }
    let names = Set(lost.compactMap(\.name))
    driver.logger.warning(
      "an operator removed lost voters from the quorum; do not restart them with their old state files",
      metadata: ["voters": "\(lost.map(\.description).joined(separator: ", "))"])
    for member in departed where member.status == .dead && names.contains(member.name) { try? await evict(member.id) }
  }

  /// Makes the living voters the only ones. This member must be next to coordinate.
  func forceQuorum() async throws(MeshError) {
    for layer in layers.all { layer.expectForcedQuorum(true) }
    do { try await perform(.formQuorum) } catch {
      for layer in layers.all { layer.expectForcedQuorum(false) }
      throw error
    }
  }
}
