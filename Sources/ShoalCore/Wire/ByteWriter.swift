/// Appends big-endian values to a reusable buffer. Once the buffer has grown, writes allocate nothing.
extension [UInt8] {
  package mutating func write(_ value: UInt8) { append(value) }

  package mutating func write(_ value: UInt16) { writeBytes(of: value.bigEndian) }

  package mutating func write(_ value: UInt32) { writeBytes(of: value.bigEndian) }

  package mutating func write(_ value: UInt64) { writeBytes(of: value.bigEndian) }

  package mutating func write(_ id: NodeID) {
    write(id.high)
    write(id.low)
  }

  /// Appends an integer as LEB128: seven bits a byte, least significant first.
  package mutating func writeVarint(_ value: UInt64) {
    guard value >= 0x80 else { return append(UInt8(truncatingIfNeeded: value)) }
    // Safe: ten bytes hold every value, and only the written ones are read. One append costs less than one for each byte.
    unsafe withUnsafeTemporaryAllocation(byteCount: 10, alignment: 1) { buffer in
      var (rest, count) = (value, 0)
      while rest >= 0x80 {
        unsafe buffer[count] = UInt8(truncatingIfNeeded: rest) | 0x80
        (rest, count) = (rest >> 7, count + 1)
      }
      unsafe buffer[count] = UInt8(truncatingIfNeeded: rest)
      unsafe append(contentsOf: UnsafeRawBufferPointer(rebasing: buffer[...count]))
    }
  }

  package mutating func writeString(_ text: String) {
    writeVarint(UInt64(text.utf8.count))
    var text = text
    // Safe: the bytes are only read, and only within the closure.
    if !text.isEmpty { text.withUTF8 { unsafe append(contentsOf: UnsafeRawBufferPointer($0)) } }
  }

  package mutating func write(_ span: RawSpan) {
    // Safe: the bytes are only read, and only within the closure.
    unsafe span.withUnsafeBytes { unsafe append(contentsOf: $0) }
  }

  private mutating func writeBytes(of value: some FixedWidthInteger & BitwiseCopyable) {
    // Safe: the bytes are only read, and only within the closure.
    unsafe Swift.withUnsafeBytes(of: value) { unsafe append(contentsOf: $0) }
  }
}
