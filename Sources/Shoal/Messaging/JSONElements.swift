/// The elements of a JSON array, for finding each one again after the array has changed.
struct JSONElements {
  private let texts: [ArraySlice<UInt8>]
  private let fields: [[String: ArraySlice<UInt8>]]

  /// Returns nil unless the text is an array that contains an object.
  private init?(_ text: ArraySlice<UInt8>) {
    guard text.contains(UInt8(ascii: "{")), let texts = JSONScanner.elements(of: text) else { return nil }
    (self.texts, fields) = (texts, texts.map { JSONFields($0)?.values ?? [:] })
  }

  /// Does for arrays what `JSONFields.add` does for objects.
  ///
  /// An element keeps its unknown fields if it has the same `id`, or is unchanged. A changed element without an `id`
  /// keeps them if it follows the same element as before, and half of its fields are unchanged.
  static func add(
    to next: ArraySlice<UInt8>, unknownFieldsOf stored: ArraySlice<UInt8>, known: ArraySlice<UInt8>
  ) -> ArraySlice<UInt8>? {
    guard let next = JSONElements(next), let stored = JSONElements(stored), let known = JSONElements(known) else {
      return nil
    }
    // A set is written in another order than it was read in.
    let names = Set(known.fields.flatMap(\.keys))
    let sources = known.partners(in: stored) { $0.plainFields(at: $1, named: names) }
    let formers = next.partners(in: known) { JSONScanner.hash(of: $0.texts[$1]) }
    var (taken, last, texts) = (Set(formers.compactMap(\.self)), -1, next.texts)
    for place in texts.indices {
      let guess = last + 1
      let isEdit = formers[place] == nil && !taken.contains(guess) && next.isEdit(at: place, of: known, at: guess)
      guard let former = isEdit ? guess : formers[place] else { continue }
      taken.insert(former)
      last = former
      guard let source = sources[former] else { continue }
      texts[place] =
        JSONFields.add(to: texts[place], unknownFieldsOf: stored.texts[source], known: known.texts[former])
        ?? texts[place]
    }
    return texts == next.texts ? nil : ArraySlice(Array("[".utf8) + texts.joined(separator: ",".utf8) + "]".utf8)
  }

  /// The hash of an element's `id`, or of its key: Swift writes most dictionaries as arrays of keys and values in turn.
  private func identity(at place: Int) -> UInt64? {
    let isValue = place % 2 == 1 && Self.isPlain(texts[place - 1]) && !Self.isPlain(texts[place])
    return (isValue ? texts[place - 1] : fields[place]["id"]).flatMap(JSONScanner.hash)
  }

  private static func isPlain(_ text: ArraySlice<UInt8>) -> Bool { !"{[".utf8.contains(text.first ?? 0) }

  /// A hash of those fields of an element that cannot contain unknown fields.
  private func plainFields(at place: Int, named names: Set<String>) -> UInt64 {
    fields[place].filter { names.contains($0) && Self.isPlain($1) }.reduce(Self.isPlain(texts[place]) ? 1 : 0) {
      $0 &+ (JSONScanner.hash(of: ArraySlice("{\"\($1.key)\":".utf8) + $1.value + "}".utf8) ?? 0)
    }
  }

  /// Pairs each element with the first free one in another array that has the same identity, or else the same key.
  private func partners(in other: JSONElements, by key: (JSONElements, Int) -> UInt64?) -> [Int?] {
    var free = Dictionary(grouping: other.texts.indices.reversed()) { other.identity(at: $0) ?? key(other, $0) }
    return texts.indices.map { free[identity(at: $0) ?? key(self, $0)]?.popLast() }
  }

  private func isEdit(at place: Int, of other: JSONElements, at former: Int) -> Bool {
    guard former < other.texts.count, identity(at: place) == nil, other.identity(at: former) == nil else {
      return false
    }
    let unchanged = fields[place].count { name, value in
      other.fields[former][name].map { JSONFields.isEqual($0, value) } ?? false
    }
    return unchanged > 0 && unchanged * 2 >= fields[place].count
  }
}
