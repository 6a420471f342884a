import Shoal

/// A job that is JSON text already, from a program in another language. With the default serializer, its bytes are
/// stored and handed to workers unchanged.
package protocol RawJob: Codable, Sendable {
  var bytes: [UInt8] { get }
  /// - Throws: any error when the bytes are not JSON.
  init(stored bytes: [UInt8]) throws
}

/// Writes the same JSON object as a plan of any other job, without decoding the job.
extension JobScheduler.Plan: ByteCodable where Job: RawJob {
  init(encodedBytes bytes: [UInt8]) throws {
    guard let fields = JSONFields(bytes[...])?.values, let job = fields["job"] else {
      throw StoreError(.notCodable, "it is not a JSON object with the field \"job\"")
    }
    // White space between the colon and the job belongs to the job's text.
    let start = bytes[..<job.startIndex].lastIndex(of: UInt8(ascii: ":")).map { $0 + 1 } ?? job.startIndex
    self.init(
      job: try Job(stored: Array(bytes[start..<job.endIndex])),
      interval: try fields["interval"].flatMap {
        try JSONMessageSerializer().decode(JobInterval?.self, from: Array($0))
      })
  }

  func encodedBytes() throws -> [UInt8] {
    let interval = try interval.map { try Array(",\"interval\":".utf8) + JSONMessageSerializer().encode($0) } ?? []
    return Array("{\"job\":".utf8) + job.bytes + interval + [UInt8(ascii: "}")]
  }
}
