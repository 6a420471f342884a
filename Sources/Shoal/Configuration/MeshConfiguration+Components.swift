import ShoalCore

extension MeshConfiguration {
  /// Throws an error if a component, or an election strategy, cannot work with the other settings.
  func validateComponents() throws(MeshError) {
    func require(_ condition: Bool, _ problem: String) throws(MeshError) {
      guard condition else { throw MeshError(.invalidConfiguration, problem) }
    }
    let kinds = components.map { type(of: $0) }
    for kind in kinds where kind.needsStateFile {
      try require(stateFile != nil, "the component \(kind.name) keeps its data on disk; set stateFile")
      try require(
        kinds.count { $0.name == kind.name } == 1, "two components are named \(kind.name); give each its own name")
    }
    guard let name = components.electionName else { return }
    try require(components.count { $0 is any Election } == 1, "components has several election strategies; keep one")
    try require(
      (1...RecordLimits.nameBytes).contains(name.utf8.count)
        && name.utf8.allSatisfy { (32..<127).contains($0) },
      "the name of the election strategy is \"\(name)\", but must be 1 to 64 printable ASCII characters")
    try require(
      coordination.isEnabled && coordination.quorum == .none && coordination.policy == .oldest,
      "the election strategy \(name) replaces coordination.isEnabled, policy and quorum; leave them at their defaults")
  }
}
