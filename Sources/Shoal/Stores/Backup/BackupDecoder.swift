/// Checks the bytes of a backup as they arrive, and finds its blocks of entries.
struct BackupDecoder {
  /// What the bytes are, for error messages: a path, or "the backup".
  private let source: String
  private var unread: [UInt8] = []
  private var byteCount = 0
  /// The checksum of the latest block; nil before the mark of the file.
  private var checksum: [UInt8]?
  private var head: (id: UInt64, time: UInt64, partitions: UInt64, cluster: String)?
  private var summary: BackupSummary?
  private(set) var progress = BackupProgress(entries: 0, fraction: 0)

  init(source: String) { self.source = source }

  /// Takes the next bytes, and returns the contents of the blocks with entries that are complete now.
  mutating func take(_ bytes: some Collection<UInt8>) throws(BackupError) -> [[UInt8]] {
    unread += bytes
    byteCount += bytes.count
    if checksum == nil { try readMark() }
    var (contents, start) = ([[UInt8]](), 0)
    while let previous = checksum, start < unread.count {
      guard summary == nil else { throw damage("it has trailing data") }
      guard unread.count - start >= 4 else { break }
      let length = unread[start..<start + 4].reduce(0) { $0 << 8 | Int($1) }
      guard length <= BackupBlock.contentLimit else { throw damage("a block is too long") }
      let end = start + 4 + length + BackupBlock.checksumBytes
      guard end <= unread.count else { break }
      let content = Array(unread[start + 4..<start + 4 + length])
      checksum = BackupBlock.checksum(of: content, after: previous)
      guard checksum == Array(unread[end - BackupBlock.checksumBytes..<end]) else {
        throw damage("a checksum is wrong")
      }
      if try read(content) { contents.append(content) }
      start = end
    }
    unread.removeFirst(start)
    return contents
  }

  /// Returns what the backup contains, after its last bytes.
  func finish() throws(BackupError) -> BackupSummary {
    guard let summary else {
      throw BackupError(
        .invalidFile, "\(source) is not complete: it ends after \(byteCount) bytes, before its last block")
    }
    return summary
  }

  private mutating func readMark() throws(BackupError) {
    let mark = BackupBlock.fileMark
    guard mark.starts(with: unread.prefix(mark.count)) else {
      throw BackupError(.invalidFile, "\(source) is not a Shoal backup; if it is compressed, unpack it first")
    }
    guard unread.count > mark.count else { return }
    guard unread[mark.count] == BackupBlock.formatVersion else {
      throw BackupError(
        .invalidFile, "\(source) has format \(unread[mark.count]); it is damaged, or needs a later release of Shoal")
    }
    unread.removeFirst(mark.count + 1)
    checksum = [UInt8](repeating: 0, count: BackupBlock.checksumBytes)
  }

  /// Follows the content of a block. Returns whether it has entries.
  private mutating func read(_ content: [UInt8]) throws(BackupError) -> Bool {
    switch (try? BackupBlock(content: content), head) {
    case (.begin(let id, let time, let partitions, let cluster), nil): head = (id, time, partitions, cluster)
    case (.entries(let entries, let done), let head?):
      let fraction = min(1, Double(done) / Double(max(1, head.partitions)))
      progress = BackupProgress(entries: progress.entries + entries.count, fraction: fraction)
      return !entries.isEmpty
    case (.end(let entries, let version, let epoch), let head?) where entries == progress.entries:
      summary = BackupSummary(
        cluster: head.cluster, time: .milliseconds(head.time), entries: progress.entries, bytes: byteCount,
        mark: BackupMark(id: head.id, version: version, epoch: epoch))
    case (.failure(let reason), _): throw BackupError(.invalidFile, "\(source) is not complete: \(reason)")
    default: throw damage("a block cannot be read")
    }
    return false
  }

  private func damage(_ reason: String) -> BackupError { BackupError(.invalidFile, "\(source) is damaged: \(reason)") }
}
