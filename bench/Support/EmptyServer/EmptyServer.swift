#if Tools
import Hummingbird

/// Answers `GET /` with 204 and does nothing else, so that `shoal-bench api` can tell Shoal's cost from Hummingbird's.
///
/// Usage: EmptyServer PORT
@main struct EmptyServer {
  static func main() async throws {
    let router = Router()
    router.get("/") { _, _ in HTTPResponse.Status.noContent }
    let port = Int(CommandLine.arguments.last ?? "") ?? 0
    try await Application(router: router, configuration: .init(address: .hostname("127.0.0.1", port: port))).run()
  }
}
#else
@main enum NeedsTools {
  static func main() { print("EmptyServer needs the package trait Tools; build it with: make build") }
}
#endif
