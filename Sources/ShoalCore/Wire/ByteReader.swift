/// The reason why bytes could not be decoded.
package enum WireError: Error, Hashable, Sendable {
  /// The bytes end before the value does.
  case truncated
  /// A value is outside its range, or a length contradicts what follows.
  case malformed
  /// The message type is unknown to this version.
  case unknownType
}

/// Reads big-endian values from untrusted bytes. Never traps: reading past the end throws an error.
package struct ByteReader: ~Escapable {
  private let bytes: RawSpan
  private var offset: Int
  private let end: Int

  @_lifetime(copy bytes)
  package init(_ bytes: RawSpan) {
    self.bytes = bytes
    offset = 0
    end = bytes.byteCount
  }

  package var remaining: Int { end - offset }
  package var isAtEnd: Bool { offset >= end }

  @_lifetime(self: copy self)
  package mutating func readUInt8() throws(WireError) -> UInt8 {
    guard remaining >= 1 else { throw .truncated }
    defer { offset += 1 }
    return byte(at: offset)
  }

  @_lifetime(self: copy self)
  package mutating func readUInt16() throws(WireError) -> UInt16 {
    UInt16(bigEndian: try readInteger())
  }

  @_lifetime(self: copy self)
  package mutating func readUInt32() throws(WireError) -> UInt32 {
    UInt32(bigEndian: try readInteger())
  }

  @_lifetime(self: copy self)
  package mutating func readUInt64() throws(WireError) -> UInt64 {
    UInt64(bigEndian: try readInteger())
  }

  @_lifetime(self: copy self)
  package mutating func readNodeID() throws(WireError) -> NodeID {
    NodeID(high: try readUInt64(), low: try readUInt64())
  }

  /// Reads a LEB128 integer of at most ten bytes. Only the shortest form is valid, so that each value has one encoding.
  @_lifetime(self: copy self)
  package mutating func readVarint() throws(WireError) -> UInt64 {
    var (value, shift, place): (UInt64, UInt64, Int) = (0, 0, offset)
    defer { offset = place }
    while place < end {
      // Safe: `place` is below `end`, which is the length of the span.
      let byte = unsafe bytes.unsafeLoad(fromUncheckedByteOffset: place, as: UInt8.self)
      place &+= 1
      value |= UInt64(byte & 0x7F) &<< shift
      if byte < 0x80 {
        if shift > 0, byte == 0 || shift == 63 && byte > 1 { throw .malformed }
        return value
      }
      shift &+= 7
      if shift > 63 { throw .malformed }
    }
    throw .truncated
  }

  /// Reads a length, and throws if fewer bytes remain.
  @_lifetime(self: copy self)
  package mutating func readLength() throws(WireError) -> Int {
    let length = try readVarint()
    guard length <= UInt64(remaining) else { throw .truncated }
    return Int(length)
  }

  /// Returns the next `count` bytes as a view of the same memory.
  @_lifetime(copy self)
  package mutating func readSpan(_ count: Int) throws(WireError) -> RawSpan {
    guard count >= 0, count <= remaining else { throw .truncated }
    let slice = bytes.extracting(offset..<offset + count)
    offset += count
    return slice
  }

  /// Reads a copy of the next bytes.
  @_lifetime(self: copy self)
  package mutating func readBytes(_ count: Int) throws(WireError) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.write(try readSpan(count))
    return bytes
  }

  /// Reads a string of at most `limit` bytes. Invalid UTF-8 and control characters are errors.
  @_lifetime(self: copy self)
  package mutating func readString(limit: Int) throws(WireError) -> String {
    let text = try readText(limit: limit)
    // Safe: the buffer is valid during the call, and the string copies its bytes.
    return unsafe text.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) }
  }

  /// Reads a string of at most `limit` bytes. Returns nil for invalid UTF-8 or control characters; the next field can
  /// still be read.
  @_lifetime(self: copy self)
  mutating func readStringIfValid(limit: Int) throws(WireError) -> String? {
    let length = try readLength()
    guard length <= limit else { throw .malformed }
    guard length > 0 else { return "" }
    let text = try readSpan(length)
    // Safe: the buffer is valid during the call, and the string copies its bytes.
    return text.isWireText ? unsafe text.withUnsafeBytes { unsafe String(decoding: $0, as: UTF8.self) } : nil
  }

  /// Reads the bytes of a string, with the same checks as `readString(limit:)`.
  @_lifetime(copy self)
  package mutating func readText(limit: Int) throws(WireError) -> RawSpan {
    let length = try readLength()
    guard length <= limit else { throw .malformed }
    let text = try readSpan(length)
    guard text.isWireText else { throw .malformed }
    return text
  }

  @_lifetime(self: copy self)
  private mutating func readInteger<Value: FixedWidthInteger & BitwiseCopyable>() throws(WireError) -> Value {
    guard remaining >= MemoryLayout<Value>.size else { throw .truncated }
    defer { offset += MemoryLayout<Value>.size }
    // Safe: `unsafeLoadUnaligned` checks the bounds, and every bit pattern is an integer.
    return unsafe bytes.unsafeLoadUnaligned(fromByteOffset: offset, as: Value.self)
  }

  /// Returns the byte at a position. The span checks the bounds, and callers have compared with `remaining` already.
  private func byte(at position: Int) -> UInt8 {
    bytes.unsafeLoad(at: position)
  }
}

extension RawSpan {
  fileprivate var isValidUTF8: Bool {
    // Safe: the bytes are only read, and only within the closure.
    unsafe withUnsafeBytes { bytes in
      // Most text is ASCII, which is checked without a copy.
      if unsafe bytes.allSatisfy({ $0 < 0x80 }) { return true }
      return unsafe String(validating: bytes, as: UTF8.self) != nil
    }
  }

  fileprivate var isWireText: Bool {
    for position in 0..<byteCount where !WireTextValidator.isAllowed(unsafeLoad(at: position)) { return false }
    return isValidUTF8
  }

  fileprivate func unsafeLoad(at position: Int) -> UInt8 {
    // Safe: `unsafeLoad` checks the bounds, and every bit pattern is a UInt8.
    unsafe unsafeLoad(fromByteOffset: position, as: UInt8.self)
  }
}

extension UnsafeRawBufferPointer {
  /// Compares eight bytes at a time, which `elementsEqual` does not.
  package func hasSameBytes(as other: UnsafeRawBufferPointer) -> Bool {
    guard count >= 8, count == other.count else { return unsafe elementsEqual(other) }
    var place = 0
    while true {
      // Safe: both buffers have `count` bytes. The last word overlaps the word before it.
      let start = Swift.min(place, count - 8)
      guard
        unsafe loadUnaligned(fromByteOffset: start, as: UInt64.self)
          == other.loadUnaligned(fromByteOffset: start, as: UInt64.self)
      else { return false }
      place += 8
      if place >= count { return true }
    }
  }
}

extension [UInt8] {
  /// A view of these bytes, for as long as the array is not changed.
  package var rawSpan: RawSpan {
    @_lifetime(borrow self)
    get {
      // The array's own span needs macOS 26. Safe: an array of bytes keeps its storage in place, and the compiler
      // forbids changes to the array while the view exists.
      let buffer = unsafe withUnsafeBytes { unsafe $0 }
      let view = unsafe RawSpan(_unsafeBytes: buffer)
      return unsafe _overrideLifetime(view, borrowing: self)
    }
  }
}

extension ArraySlice<UInt8> {
  /// A view of these bytes, for as long as the slice is not changed.
  package var rawSpan: RawSpan {
    @_lifetime(borrow self)
    get {
      // Safe: a slice keeps its storage in place, and the compiler forbids changes to it while the view exists.
      let buffer = unsafe withUnsafeBytes { unsafe $0 }
      let view = unsafe RawSpan(_unsafeBytes: buffer)
      return unsafe _overrideLifetime(view, borrowing: self)
    }
  }
}
