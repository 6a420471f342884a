import Foundation
import NIOCore
import Shoal
import ShoalSecurity
import Testing

/// Addresses of seeds from files, commands, pages and name servers.
@Suite(.timeLimit(.minutes(20))) struct SeedSourceTests {
  @Test(
    "addresses are read from lines, from a JSON list, and from services as Consul lists them",
    arguments: [
      ("10.0.0.5:7946\n# the old one\n\n b.internal:7946 # new\n", ["10.0.0.5:7946", "b.internal:7946"]),
      (#"["10.0.0.5:7946", "[::1]:7946"]"#, ["10.0.0.5:7946", "[::1]:7946"]),
      (#"[{"Node": {"Address": "10.0.0.5"}, "Service": {"Address": "", "Port": 7946}}]"#, ["10.0.0.5:7946"]),
      (
        #"[{"Address": "10.0.0.5", "ServiceAddress": "fd00::5", "ServicePort": 7946}, {"Address": "x"}]"#,
        ["[fd00::5]:7946"]
      ),
      ("", []), ("[]", []), ("[fd00::5]:7946\n[::1]:7946", ["[fd00::5]:7946", "[::1]:7946"]),
      // A long page is cut off in the middle of an element.
      (#"[{"Address": "a", "ServicePort": 1, "Note": "\"],{"}, {"Address": "b", "ServicePort": 7"#, ["a:1"]),
    ])
  func answers(answer: String, addresses: [String]) { #expect(SeedSource.addresses(in: answer) == addresses) }

  @Test(
    "a plain address is no source",
    arguments: ["10.0.0.5:7946", "file:7946x", "db.internal:7946", "exec:", "[::1]:7946"])
  func plain(seed: String) { #expect((SeedSource(seed) == nil) == (seed != "file:7946x")) }
}
