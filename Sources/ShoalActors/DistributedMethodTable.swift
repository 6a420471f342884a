#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// The distributed methods of this program, as Swift's runtime knows them.
enum DistributedMethodTable {
  /// The mangled names of all distributed methods; empty on systems other than Linux.
  static let names: [String] = {
    var names: [String] = []
    #if os(Linux)
    unsafe withUnsafeMutablePointer(to: &names) { names in
      unsafe enumerateSections(
        { sections, names in
          unsafe names.assumingMemoryBound(to: [String].self).pointee += methodNames(in: sections)
          return true
        }, names)
    }
    #endif
    return names
  }()

  /// Returns a mangled name in readable form; nil when the text is no mangled name.
  static func demangle(_ name: String) -> String? {
    guard let text = unsafe swiftDemangle(name, UInt(name.utf8.count), nil, nil, 0) else { return nil }
    defer { unsafe free(text) }
    return unsafe String(cString: text)
  }
}

@_silgen_name("swift_demangle")
private func swiftDemangle(
  _ name: UnsafePointer<CChar>?, _ length: UInt, _ buffer: UnsafeMutablePointer<CChar>?,
  _ size: UnsafeMutablePointer<UInt>?, _ flags: UInt32
) -> UnsafeMutablePointer<CChar>?

#if os(Linux)
@_silgen_name("swift_enumerateAllMetadataSections")
private func enumerateSections(
  _ body: @convention(c) (UnsafeRawPointer, UnsafeMutableRawPointer) -> Bool, _ context: UnsafeMutableRawPointer
)

/// Reads the names of the distributed methods of one program file or library.
///
/// - Parameter sections: a `MetadataSections` of Swift's runtime: four words, then the start and length of each
///   section. The thirteenth section lists the methods in records of 20 bytes, which begin with a relative pointer to
///   the name.
private func methodNames(in sections: UnsafeRawPointer) -> [String] {
  let words = unsafe sections.assumingMemoryBound(to: Int.self)
  let (version, place, recordSize) = (unsafe words[0], 4 + 2 * 12, 20)
  guard version >= 2, let start = unsafe UnsafeRawPointer(bitPattern: words[place]),
    unsafe words[place + 1].isMultiple(of: recordSize)
  else { return [] }
  return stride(from: 0, to: unsafe words[place + 1], by: recordSize).map { offset in
    let distance = unsafe start.load(fromByteOffset: offset, as: Int32.self)
    return unsafe String(cString: (start + offset + Int(distance)).assumingMemoryBound(to: CChar.self))
  }
}
#endif
