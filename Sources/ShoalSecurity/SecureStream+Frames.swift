/// Encrypts and decrypts the frames of an open stream.
extension SecureStream {
  static func seal(
    _ frame: RawSpan, with cipher: inout NoiseCipher?, into output: UnsafeMutableRawBufferPointer
  ) -> Int {
    guard output.count >= frame.byteCount + overhead else { return 0 }
    let body = unsafe UnsafeMutableRawBufferPointer(rebasing: output[lengthBytes...])
    guard let length = unsafe cipher?.seal(frame, into: body) else { return 0 }
    unsafe output.storeBytes(of: UInt16(length).bigEndian, as: UInt16.self)
    rekeyIfDue(&cipher)
    return lengthBytes + length
  }

  static func seal(
    _ frame: RawSpan, with cipher: inout NoiseCipher?, at start: Int, of output: inout [UInt8]
  ) -> Bool {
    unsafe output.withUnsafeMutableBytes { bytes in
      unsafe seal(frame, with: &cipher, into: UnsafeMutableRawBufferPointer(rebasing: bytes[start...])) > 0
    }
  }

  /// Opens a message in place and returns the length of its plaintext; nil when the message is not authentic.
  static func open(_ range: Range<Int>, of inbox: inout [UInt8], with cipher: inout NoiseCipher?) -> Int? {
    let length = unsafe inbox.withUnsafeMutableBytes { bytes in
      unsafe cipher?.open(UnsafeMutableRawBufferPointer(rebasing: bytes[range]))
    }
    if length != nil { rekeyIfDue(&cipher) }
    return length
  }

  private static func rekeyIfDue(_ cipher: inout NoiseCipher?) {
    if let count = cipher?.count, count % rekeyInterval == 0 { cipher?.rekey() }
  }
}
