import ShoalCore

/// A call to a store, on its way to the owner of the key.
package struct StoreCall {
  let number: UInt64
  /// The caller has received the answers to all its calls with numbers below this one, so their results can be dropped.
  let answeredBelow: UInt64
  /// Version of the caller's partition map when the call was sent. A member that became the owner later refuses the
  /// call, so that a long delayed call changes nothing.
  let map: PlacementMap.Version
  let partition: Int
  /// The entry's key with its store, as `STORE/KEY`.
  let key: EntryKey
  private(set) var operation: StoreOperation
  /// Whether an earlier attempt of this call may have been carried out, although no answer arrived.
  let isRepeated: Bool
  /// Number of this attempt to make the call, from 1; 0 from members of version 0.2, which do not send it.
  let sending: UInt64
  /// Whether a call that lists all stores is for a backup, and does not come from a new owner that fetches entries.
  var needsOwner = false
  /// For a repeated change: the version of the caller's partition map at the first attempt that may have been carried
  /// out. Nil from releases before 0.6.
  var firstMap: PlacementMap.Version?

  private static let repeatedFlag: UInt8 = 0x80
  private enum Kind: UInt8 { case get, set, remove, update, list, compare, merge }
  private enum ConditionKind: UInt8 { case always, isAbsent, hasVersion }

  func write(to bytes: inout [UInt8]) {
    writeOperation(to: &bytes)
    bytes.writeVarint(sending)
    let start = bytes.count
    // Members of earlier releases do not read this byte. They answer when all copies have the change.
    if operation.isAnsweredByMajority { bytes.write(1 as UInt8) }
    // They do not know this one either, and answer only as the owner.
    if operation == .getNearest { bytes.write(2 as UInt8) }
    // Owners of earlier releases only remove the entry. The version in their answer tells the caller if that is enough.
    if case .raise(let floor) = operation {
      bytes.write(3 as UInt8)
      bytes.writeVarint(floor)
    }
    if needsOwner { bytes.write(4 as UInt8) }
    guard let firstMap else { return }
    if bytes.count == start { bytes.write(0 as UInt8) }
    firstMap.write(to: &bytes)
  }

  private func writeOperation(to bytes: inout [UInt8]) {
    bytes.writeVarint(number)
    bytes.writeVarint(answeredBelow)
    map.write(to: &bytes)
    bytes.writeVarint(UInt64(partition))
    bytes.writeString(key.text)
    let start = bytes.count
    defer { if isRepeated { bytes[start] |= Self.repeatedFlag } }
    switch operation {
    case .get, .getNearest, .getByMajority: bytes.write(Kind.get.rawValue)
    case .set(let value, let life, let traits, let condition):
      bytes.write((value == nil ? Kind.remove : .set).rawValue)
      if let value { bytes.writeBlock(value) }
      bytes.writeRest(life)
      bytes.write(traits.subtracting(.isAnsweredByMajority).rawValue)
      switch condition {
      case .always: bytes.write(ConditionKind.always.rawValue)
      case .isAbsent: bytes.write(ConditionKind.isAbsent.rawValue)
      case .hasVersion(let version):
        bytes.write(ConditionKind.hasVersion.rawValue)
        bytes.writeVarint(version)
      }
    case .raise: bytes += [Kind.remove.rawValue, 0, 0, ConditionKind.always.rawValue]
    case .update(let update):
      bytes.write(Kind.update.rawValue)
      bytes.writeString(update.name)
      bytes.writeBlock(update.argument)
    case .list(let position, let waits):
      bytes.write(Kind.list.rawValue)
      bytes.write((position == nil ? 0 : 1) | (waits ? 2 : 0) as UInt8)
      position?.write(to: &bytes)
    case .compare(let lineage):
      bytes.write(Kind.compare.rawValue)
      lineage.write(to: &bytes)
    case .merge(let entry, let common):
      bytes.write(Kind.merge.rawValue)
      entry.write(to: &bytes)
      bytes.writeVarint(common)
    }
  }
}

extension StoreCall {
  init(from reader: inout ByteReader) throws(WireError) {
    number = try reader.readVarint()
    answeredBelow = try reader.readVarint()
    map = try PlacementMap.Version(from: &reader)
    partition = try readPartition(&reader)
    key = try readKey(&reader)
    let tag = try reader.readUInt8()
    isRepeated = tag & Self.repeatedFlag != 0
    guard let kind = Kind(rawValue: tag & ~Self.repeatedFlag) else { throw .malformed }
    switch kind {
    case .get: operation = .get
    case .set, .remove:
      let value = kind == .set ? try readBlock(&reader) : nil
      let life = try readRest(&reader)
      let traits = EntryFlags(rawValue: try reader.readUInt8())
      operation = .set(value, life: life, traits: traits, condition: try Self.readCondition(&reader))
    case .update:
      let name = try readKey(&reader).text
      operation = .update(StoreReadModifyWrite(name: name, argument: try readBlock(&reader)))
    case .list:
      let flags = try reader.readUInt8()
      operation = .list(after: flags & 1 == 0 ? nil : try StoreChangeCursor(from: &reader), waits: flags & 2 != 0)
    case .compare: operation = .compare(try Lineage(from: &reader))
    case .merge:
      let entry = try StoredEntry(from: &reader)
      operation = .merge(entry, after: try reader.readVarint())
    }
    sending = reader.remaining > 0 ? try reader.readVarint() : 0
    let option = reader.remaining > 0 ? try reader.readUInt8() : 0
    if option == 1 { operation = operation.answeredByMajority }
    if option == 2, operation == .get { operation = .getNearest }
    if option == 3, kind == .remove { operation = .raise(above: min(try reader.readVarint(), 1 << 60)) }
    needsOwner = option == 4 && kind == .list
    if isRepeated, option <= 4, reader.remaining > 0 { firstMap = try PlacementMap.Version(from: &reader) }
  }

  private static func readCondition(_ reader: inout ByteReader) throws(WireError) -> StoreCondition {
    guard let kind = ConditionKind(rawValue: try reader.readUInt8()) else { throw .malformed }
    switch kind {
    case .always: return .always
    case .isAbsent: return .isAbsent
    case .hasVersion: return .hasVersion(try reader.readVarint())
    }
  }
}
