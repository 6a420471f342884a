import Foundation
import Programs
import Shoal
import ShoalAdmin
import Testing

/// The roles that routes need, and files of tokens.
struct AccessRuleTests {
  private static func write(_ lines: [String], to path: String) throws {
    try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: URL(fileURLWithPath: path))
  }

  @Test(
    "a role opens what it is for and what the roles before it open; what nobody has listed needs admin",
    arguments: [
      ("GET", "/v1/keys", AccessRole.read), ("POST", "/v1/drain", .operate),
      ("POST", "/v1/members/{name}/messages", .operate),
      ("POST", "/v1/members/{name}/evict", .admin), ("GET", "/v1/stores/{store}/entries/{key}", .operate),
      ("GET", "/v1/locks", .operate), ("GET", "/v1/locks/{name}", .operate), ("GET", "/v1/stores", .operate),
      ("GET", "/v1/topics", .operate), ("POST", "/v1/jobs/{scheduler}/{id}/renew", .operate),
      ("PUT", "/v1/locks/{name}", .operate), ("POST", "/v1/limits/{name}/take", .operate),
      ("PUT", "/v1/jobs/{scheduler}/{id}", .operate), ("GET", "/v1/stores/{store}/changes", .operate),
      ("POST", "/v1/keys", .admin), ("POST", "/v1/leave", .admin),
      ("GET", "/v1/backup", .operate), ("HEAD", "/v1/backup", .operate), ("POST", "/v1/restore/entries", .admin),
      ("POST", "/v1/log", .operate), ("POST", "/v1/join", .admin), ("GET", "/v1/pick", .read),
      ("POST", "/v1/news", .admin), ("POST", "NotFound", .admin),
    ])
  func needed(method: String, route: String, role: AccessRole) {
    #expect(ClientOperation(method: method, route: route).rule.role == role)
  }

  @Test(
    "a token file that is wrong is refused by file and line, and no token is shown",
    arguments: [
      (["read secret-0123456789", "reed secret-0123456789"], "line 2,"), (["read secret-0123456789 x"], "role"),
      (["read secret-0123456789", "secret"], "line 2,"), (["# nobody"], "has no token"),
      (["stores:secret,cache.sessions"], "not followed by a token"),
    ])
  func wrongFile(lines: [String], hint: String) async throws {
    try await withFolder { folder in
      try Self.write(lines, to: "\(folder)/tokens")
      let error = #expect(throws: AdminError.self) { try AdminTokens.read(from: "\(folder)/tokens") }
      #expect(error?.message.contains(hint) == true)
      #expect(error?.message.contains("\(folder)/tokens") == true)
      #expect(error?.message.contains("secret") == false)
    }
  }
}
