package import Shoal

extension Mesh {
  /// The value of a counter, or 0 for an unknown name.
  package func counter(_ name: String) -> UInt64 { counters.first { $0.name == name }?.value ?? 0 }

  /// A key that this member owns.
  package func ownKey() throws -> String {
    guard let key = (0..<10_000).lazy.map({ "key-\($0)" }).first(where: { placement.isOwner(of: $0) }) else {
      throw MeshError(.invalidConfiguration, "\(myself.name) owns no key")
    }
    return key
  }
}
