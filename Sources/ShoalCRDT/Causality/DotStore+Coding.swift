import HashTreeCollections
import Shoal

/// The first byte of an encoded built-in CRDT. A changed format needs a new number.
enum StoreKind: UInt8 { case counter = 1, set, register, map, presence, counterMap }

/// The format on the wire and on disk: the kind, the context, and then the cells in the order of their dots. A cell has
/// its dot, its time, and its key and value as `JSONMessageSerializer` writes them.
extension DotStore {
  func bytes(as kind: StoreKind) throws -> [UInt8] {
    var (bytes, last) = ([kind.rawValue], Dot?.none)
    // A map repeats the metadata of a counter for each key, so counters leave out what their readers do not need.
    let isCounter = kind == .counter
    (isCounter ? context.withoutSingles { cells[$0] != nil } : context).write(to: &bytes, after: &last)
    for dot in cells.keys.sorted() {
      guard let cell = cells[dot] else { continue }
      dot.write(to: &bytes, after: &last)
      bytes.append(number: isCounter ? 0 : cell.time)
      bytes.append(block: try cell.encoded?.key ?? cell.key.map(JSONMessageSerializer().encode) ?? [])
      bytes.append(block: try cell.encoded?.value ?? cell.value.map(JSONMessageSerializer().encode) ?? [])
    }
    return bytes + [Self.endMark]
  }

  init(_ bytes: [UInt8], as kind: StoreKind) throws {
    var (reader, last) = (Reader(bytes), Dot?.none)
    guard try reader.byte() == kind.rawValue else { throw MalformedBytes(description: "the value is not a \(kind)") }
    let context = try CausalContext.read(from: &reader, after: &last)
    var cells: [(Dot, Cell)] = []
    while reader.rest != [Self.endMark] {
      let dot = try Dot.read(from: &reader, after: &last)
      guard dot.number < .max, cells.last.map({ $0.0 < dot }) ?? true else { throw MalformedBytes() }
      let (time, key, value) = (try reader.number(), try reader.block(), try reader.block())
      let cell = Cell(
        key: try UnreadableEntries.decode(Key.self, from: key),
        value: try UnreadableEntries.decode(Value.self, from: value), time: time, encoded: (key, value))
      cells.append((dot, cell))
    }
    self.init(context, cells: cells)
  }

  /// Encodes a value with the fields of the last replaced cell that this release does not know. Nil if there is no such
  /// cell, or its value is a built-in CRDT, which keeps unknown fields itself.
  func encoding(of value: Value, under key: Key, replacing former: some Collection<Dot>) -> (
    key: [UInt8], value: [UInt8]
  )? {
    guard !(Value.self is any (CRDT & ByteCodable).Type), let cell = cells(at: former).last?.cell,
      let stored = cell.encoded
    else { return nil }
    let serializer = JSONMessageSerializer()
    if Key.self == Nothing.self, let new = (value as? [any Codable])?.first {
      return Self.wrapped(new, inPlaceOf: stored.value, (cell.value as? [any Codable])?.first).map { (stored.key, $0) }
    }
    // An equal key may differ in a property that does not count for equality.
    return try? (
      serializer.encode(key, inPlaceOf: stored.key, cell.key),
      serializer.encode(value, inPlaceOf: stored.value, cell.value)
    )
  }

  /// Encodes a register's value, which stands alone in an array.
  private static func wrapped<One: Codable>(_ value: One, inPlaceOf stored: [UInt8], _ former: Any?) -> [UInt8]? {
    guard !(value is any ByteCodable), let former = former as? One else { return nil }
    let bytes = try? JSONMessageSerializer().encode(value, inPlaceOf: Array(stored.dropFirst().dropLast()), former)
    return bytes.map { Array("[".utf8) + $0 + "]".utf8 }
  }

  /// The last byte. Without it, cells that were cut off would count as removed.
  private static var endMark: UInt8 { 0xFF }
}
