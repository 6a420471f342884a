#if !Tools
/// Tells a program that has forgotten the trait why this module is empty.
@available(
  *, unavailable, message: "ShoalAdmin needs the package trait Tools: add traits: [\"Tools\"] to the dependency"
)
public final class AdminServer {
  /// Accepts every call of the real method. Without it, the compiler would report only a missing member.
  public static func start(
    for mesh: Any, on address: String = "", tokenFile: String? = nil, tls: Any? = nil, logger: Any? = nil
  ) async throws -> AdminServer { AdminServer() }
}
#endif
