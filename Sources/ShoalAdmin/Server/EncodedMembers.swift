#if Tools
import Foundation
import NIOCore
import Shoal
package import ShoalCore
import Synchronization

/// The report of each member as bytes. A member is encoded once for each change, however many answers list it.
package final class EncodedMembers: Sendable {
  /// One state of a member, in the forms that answers need.
  package final class Entry: Sendable {
    fileprivate let member: Member
    let versionHash: UInt64
    /// The answer to a pick that has chosen the member. Its body is the member's report and a line break.
    let pick: ReadyAnswer

    fileprivate init(_ member: Member, myself: NodeID) throws {
      self.member = member
      versionHash = MembersReport.versionHash(of: member)
      var pick = ReadyAnswer(json: try ReportCoding.encode(MemberReport(member, myself: myself)))
      pick.add("Shoal-Member", member.name)
      pick.add("Shoal-Address", "\(member.endpoint)")
      if let service = member.tags["service"] { pick.add("Shoal-Service", service) }
      self.pick = pick
    }

    fileprivate var json: ByteBufferView { pick.body.readableBytesView.dropLast() }
  }

  private struct State {
    var entries: [NodeID: Entry] = [:]
    /// The number of entries at which those of forgotten members are removed.
    var capacity = leastCapacity
    var encodingCount = 0
  }

  private static let leastCapacity = 256

  private let mesh: Mesh
  private let state = Mutex(State())

  init(_ mesh: Mesh) { self.mesh = mesh }

  /// The number of members that are cached, and how often one was encoded.
  package var counts: (cached: Int, encoded: Int) { state.withLock { ($0.entries.count, $0.encodingCount) } }

  package func entry(of member: Member) throws -> Entry {
    try state.withLock { state in
      if let old = state.entries[member.id], old.member == member, old.member.isResponsive == member.isResponsive {
        return old
      }
      if state.entries.count >= state.capacity {
        let known = Set(mesh.readEngine { $0.knownIDs })
        state.entries = state.entries.filter { known.contains($0.key) }
        state.capacity = max(Self.leastCapacity, 2 * state.entries.count)
      }
      let entry = try Entry(member, myself: mesh.id)
      state.entries[member.id] = entry
      state.encodingCount += 1
      return entry
    }
  }

  /// Returns the JSON of a report with its lists of members filled in.
  ///
  /// - Parameters:
  ///   - report: a report whose lists of members are empty.
  ///   - lists: the key and the members of each list, sorted by key.
  func json(of report: some Encodable, filling lists: [(key: String, members: [MemberReport])]) throws -> [UInt8] {
    var rest = try ReportCoding.encode(report)
    var json: [UInt8] = []
    for (key, members) in lists {
      // No string of the report matches, because JSON escapes the quotation marks in strings.
      guard let start = rest.range(of: Data("\"\(key)\":[".utf8))?.upperBound else {
        preconditionFailure("the report has no list \(key)")
      }
      json += rest[..<start]
      rest = rest[start...]
      for (place, report) in members.enumerated() {
        if place > 0 { json.append(UInt8(ascii: ",")) }
        json += try entry(of: report.member).json
      }
    }
    json += rest
    return json
  }
}
#endif
