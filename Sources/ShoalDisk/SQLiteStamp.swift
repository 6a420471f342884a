import Foundation

/// The number in a database's header, `application_id`, by which the file and its write-ahead log are matched. SQLite
/// itself applies any log that it finds, and does not miss one.
struct SQLiteStamp {
  /// The highest byte of a stamp: "S" in ASCII.
  private static let tag: UInt32 = 0x53
  private static let generationMask: UInt32 = 0x7F_FFFF
  /// The place of `application_id` in the first page.
  private static let offset: UInt64 = 68

  /// Names the file's content. It is drawn at random each time that the log is moved into the file, so copies that
  /// diverge get different ones. Release 0.6 counted up instead. 0 in a file that has no stamp.
  private(set) var generation: UInt32 = 0
  /// Whether the log has writes that the file lacks.
  var needsLog = false

  var number: UInt32 { Self.tag << 24 | generation << 1 | (needsLog ? 1 : 0) }

  /// The generation that release 0.6 would give the file next.
  private var countedUp: UInt32 { (generation + 1) & Self.generationMask }

  /// Returns a stamp of a new generation, which no log of the present one can be taken for.
  func next(needsLog: Bool) -> SQLiteStamp {
    let step = UInt32.random(in: 2..<Self.generationMask)
    return SQLiteStamp(generation: (generation + step) & Self.generationMask, needsLog: needsLog)
  }

  /// Whether a log with these stamps continues the file that has this one. Releases before 0.6 write none of their own,
  /// and 0.6 begins the log of a whole file with the next generation.
  func isContinued(by stamps: [SQLiteStamp]) -> Bool {
    stamps.isEmpty
      || stamps.contains {
        $0.generation == generation || !needsLog && $0.generation == countedUp
      }
  }
}

/// Reads stamps without SQLite, by its documented file format.
extension SQLiteStamp {
  init?(number: UInt32) {
    guard number >> 24 == Self.tag else { return nil }
    self.init(generation: number >> 1 & Self.generationMask, needsLog: number & 1 == 1)
  }

  init(ofDatabase file: FileHandle) throws {
    self = try file.number(at: Self.offset).flatMap(Self.init(number:)) ?? SQLiteStamp()
  }

  /// Returns the stamps of all versions of the first page in a log.
  static func all(inLog file: FileHandle) throws -> [SQLiteStamp] {
    let (headerSize, frameHeaderSize): (UInt64, UInt64) = (32, 24)
    guard let pageSize = try file.number(at: 8), (512...65_536).contains(pageSize), let salt = try file.number(at: 16)
    else {
      return []
    }
    var (frame, stamps) = (headerSize, [SQLiteStamp]())
    // Frames with another salt are left over from before the log was last moved into the file.
    while try file.number(at: frame + 8) == salt {
      if try file.number(at: frame) == 1,
        let stamp = try file.number(at: frame + frameHeaderSize + offset).flatMap(Self.init(number:))
      {
        stamps.append(stamp)
      }
      frame += frameHeaderSize + UInt64(pageSize)
    }
    return stamps
  }
}

extension FileHandle {
  /// Reads four bytes, highest first; nil beyond the end.
  fileprivate func number(at offset: UInt64) throws -> UInt32? {
    try seek(toOffset: offset)
    guard let bytes = try read(upToCount: 4), bytes.count == 4 else { return nil }
    return bytes.reduce(0) { $0 << 8 | UInt32($1) }
  }
}
