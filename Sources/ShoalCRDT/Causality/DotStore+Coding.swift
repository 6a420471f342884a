import HashTreeCollections
import Shoal

/// The first byte of an encoded built-in CRDT. A changed format needs a new number.
enum StoreKind: UInt8 { case counter = 1, set, register, map, presence }

/// The format on the wire and on disk: the kind, the context, and then the cells in the order of their dots. A cell has
/// its dot, its time, and its key and value as `JSONMessageSerializer` writes them.
extension DotStore {
  func bytes(as kind: StoreKind) throws -> [UInt8] {
    var (bytes, last) = ([kind.rawValue], Dot?.none)
    context.write(to: &bytes, after: &last)
    for dot in cells.keys.sorted() {
      guard let cell = cells[dot] else { continue }
      dot.write(to: &bytes, after: &last)
      bytes.append(number: cell.time)
      bytes.append(block: try cell.encoded?.key ?? JSONMessageSerializer().encode(cell.key))
      bytes.append(block: try cell.encoded?.value ?? JSONMessageSerializer().encode(cell.value))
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
        key: try JSONMessageSerializer().decode(Key.self, from: key),
        value: try JSONMessageSerializer().decode(Value.self, from: value), time: time, encoded: (key, value))
      cells.append((dot, cell))
    }
    self.init(context, cells: cells)
  }

  /// The last byte. Without it, cells that were cut off would count as removed.
  private static var endMark: UInt8 { 0xFF }
}
