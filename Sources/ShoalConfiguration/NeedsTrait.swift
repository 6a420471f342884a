#if !Configuration
public import Shoal

extension MeshConfiguration {
  /// Tells a program that has forgotten the trait why this module is empty.
  @available(
    *, unavailable,
    message:
      "ShoalConfiguration needs the package trait Configuration: add traits: [\"Configuration\"] to the dependency"
  )
  public init(reading reader: some Any, tags: [String] = []) throws(MeshError) {
    throw MeshError(.invalidConfiguration, "the package trait Configuration is off")
  }
}
#endif
