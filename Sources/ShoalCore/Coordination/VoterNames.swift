/// The names of the voters. A list of voters has only their hashes, and reports must name voters that are absent.
struct VoterNames {
  /// Only names of the present voters are kept, so at most `VoterSet.sizeLimit`.
  private(set) var all: [String]

  /// Keeps the names of a list: those known before, those in the member table, and those that another member has told.
  mutating func update(for list: VoterSet?, told: [String] = [], in context: borrowing EngineContext) {
    let known = all + told
    all = (list?.names ?? []).compactMap { hash in
      if let name = known.first(where: { StableHash.hash(of: $0) == hash }) { return name }
      let index = context.members.table.livingHolder(ofName: hash) ?? context.members.table.deadHolder(ofName: hash)
      return index.map { context.members.record($0).name }
    }
  }

  func absent(in context: borrowing EngineContext) -> [String] {
    all.filter { context.members.table.livingHolder(ofName: StableHash.hash(of: $0)) == nil }
  }
}
