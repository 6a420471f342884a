#if Tools
package import Foundation

/// The body of every answer that is not a success.
package struct ErrorReport: Codable, Sendable, Hashable {
  /// What went wrong, in a sentence for operators.
  package var error: String
  /// True when the agent has not joined its cluster yet, and so cannot answer. Absent otherwise.
  package var notJoined: Bool?
  /// Whether a failed change of a store may have been made nevertheless. Absent for requests without a store.
  package var mayBeApplied: Bool?

  package init(error: String, notJoined: Bool? = nil, mayBeApplied: Bool? = nil) {
    self.mayBeApplied = mayBeApplied
    self.error = error
    self.notJoined = notJoined
  }
}

/// Answer to `POST /v1/leave`, once the agent has told the other members that it leaves.
package struct LeaveReport: Codable, Sendable, Hashable {
  package var name: String
  package var left: Bool

  package init(name: String) {
    self.name = name
    left = true
  }
}

/// Writes and reads JSON for server, client and command line. Keys are sorted, so that equal reports are equal bytes.
package enum ReportCoding {
  package static func encode(_ report: some Encodable, pretty: Bool = false) throws -> Data {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    if pretty { encoder.outputFormatting.insert(.prettyPrinted) }
    return try encoder.encode(report)
  }

  package static func decode<Report: Decodable>(_ type: Report.Type, from data: Data) throws -> Report {
    try JSONDecoder().decode(type, from: data)
  }
}
#endif
