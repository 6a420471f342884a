/// Checks that the tags of a record are within their limits, sorted by name and without duplicates.
struct TagReader {
  private var count = 0
  private var last: String?
  private var bytes = 0

  mutating func read(from field: inout ByteReader) throws(WireError) {
    let name = try field.readString(limit: RecordLimits.tagBytes)
    let value = try field.readText(limit: RecordLimits.tagBytes)
    bytes += name.utf8.count + value.byteCount
    if let last, name <= last { throw .malformed }
    guard !name.isEmpty, bytes <= RecordLimits.tagBytes, count < RecordLimits.tagCount else {
      throw .malformed
    }
    last = name
    count += 1
  }
}
