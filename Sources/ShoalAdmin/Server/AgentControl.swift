#if Tools
/// What the HTTP API can ask of `shoal agent`, and not of a member in another program.
package protocol AgentControl: Sendable {
  /// Reads the agent's settings again.
  func reload() async throws -> ReloadReport

  /// Changes some tags, and returns all tags. An empty value removes its tag.
  ///
  /// - Parameter persists: whether the changes outlast reloads and restarts. Otherwise, earlier changes of these tags no
  ///   longer do.
  func setTags(_ changes: [String: String], persists: Bool) async throws -> [String: String]
}
#endif
