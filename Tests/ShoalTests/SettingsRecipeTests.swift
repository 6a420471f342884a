import Shoal
import ShoalRecipes
import ShoalTesting
import Testing

/// Settings of a cluster while processes start and releases follow each other.
@Suite(.timeLimit(.minutes(20))) struct SettingsRecipeTests {
  private struct Mails: Codable, Sendable, Equatable { var isPaused = false }
  private struct NextMails: Codable, Sendable, Equatable { var isPaused = false, region = "eu" }

  @Test("a process that starts knows when it has the cluster's settings")
  func start() async throws {
    try await withStores(2) { cluster in
      try await ClusterSettings("mail", on: cluster[0], default: Mails()).change { $0.isPaused = true }
      // Settings with a name that only begins alike do not count.
      try await ClusterSettings("mailing", on: cluster[0], default: 1).change { $0 = 2 }
      for node in cluster.members {
        let settings = ClusterSettings("mail", on: node, default: Mails())
        try await settings.load()
        #expect(settings.isLoaded && settings.current.isPaused)
      }
      let untouched = ClusterSettings("news", on: cluster[1], default: Mails())
      try await cluster.wait { untouched.isLoaded }
      #expect(!untouched.current.isPaused)
      for node in cluster.members { await cluster.crash(node) }
      await #expect(throws: StoreError.self) {
        try await ClusterSettings("mail", on: cluster[0], default: Mails()).load()
      }
    }
  }

  @Test("the next release has what was set before it, and the former one keeps what it does not know")
  func nextRelease() async throws {
    try await withStores(2) { cluster in
      let settings = ClusterSettings("mail", on: cluster[0], default: Mails())
      try await settings.change { $0.isPaused = true }
      let next = ClusterSettings("mail", on: cluster[1], default: NextMails())
      try await next.load()
      #expect(next.current == NextMails(isPaused: true, region: "eu"))
      try await next.change { $0.region = "us" }
      try await settings.change { $0.isPaused = false }
      try await cluster.wait { next.current == NextMails(isPaused: false, region: "us") }
    }
  }

  @Test(
    "the former release keeps what it does not know, also when a new value has the characters of the old one",
    arguments: [21, 13])
  func similarValue(rate: Int) async throws {
    struct Limits: Codable, Sendable, Equatable { var rate = 12 }
    struct NextLimits: Codable, Sendable, Equatable { var rate = 12, region = "eu" }
    try await withStores(1) { cluster in
      let settings = ClusterSettings("mail", on: cluster[0], default: Limits())
      let next = ClusterSettings("mail", on: cluster[0], default: NextLimits())
      try await next.change { $0.region = "us" }
      try await settings.change { $0.rate = rate }
      try await next.change { _ in }
      #expect(next.current == NextLimits(rate: rate, region: "us"))
    }
  }

  @Test("settings that cannot be read are logged once, and the last known ones hold until they are set anew")
  func unreadable() async throws {
    try await withStores(1) { cluster in
      let settings = ClusterSettings("mail", on: cluster[0], default: Mails())
      try await settings.change { $0.isPaused = true }
      for text in ["one", "two"] { try await cluster[0].store("settings", of: [String].self).set("mail", [text]) }
      try await cluster.wait { cluster.logCount(with: "cannot decode a store entry", "mail") == 1 }
      #expect(settings.current.isPaused)
      let late = ClusterSettings("mail", on: cluster[0], default: Mails())
      let refusal = await #expect(throws: StoreError.self) { try await late.load() }
      #expect(refusal?.code == .notCodable && !late.isLoaded)
      await #expect(throws: StoreError.self) { try await settings.change { $0.isPaused = false } }
      try await settings.replace(with: Mails(isPaused: true))
      try await cluster.wait { late.isLoaded && late.current.isPaused }
      #expect(cluster.logCount(with: "cannot decode a store entry", "mail") == 1)
    }
  }

  @Test("a session of the former release goes on in the next one, with all that either knows")
  func sessions() async throws {
    struct Chat: Codable, Sendable, Equatable { var text = "" }
    struct NextChat: Codable, Sendable, Equatable { var text = "", language = "en" }
    try await withStores(1) { cluster in
      let sessions = StickySessions("chat", on: cluster[0], of: Chat.self, life: .seconds(600))
      let next = StickySessions("chat", on: cluster[0], of: NextChat.self, life: .seconds(600))
      _ = try await sessions.open("ann") { Chat(text: "hello") }
      #expect(try await next.open("ann") { NextChat(language: "no") }.state == NextChat(text: "hello", language: "no"))
      #expect(try await next.save("ann", NextChat(text: "hei", language: "no")))
      #expect(try await sessions.save("ann", Chat(text: "bye")))
      #expect(try await next.open("ann") { NextChat() }.state == NextChat(text: "bye", language: "no"))
    }
  }

  @Test("a session whose member leaves keeps what only the next release knows, also when the former one moves it")
  func movedSession() async throws {
    struct Chat: Codable, Sendable, Equatable { var text = "" }
    struct NextChat: Codable, Sendable, Equatable { var text = "", language = "en" }
    try await withStores(3, copies: 3) { cluster in
      func next(_ node: Mesh) -> StickySessions<NextChat> {
        StickySessions("chat", on: node, of: NextChat.self, life: .seconds(600))
      }
      let first = try await next(cluster[0]).open("ann") { NextChat(text: "hei", language: "no") }
      let others = cluster.members(except: first.member)
      for node in cluster.members where node.id == first.member { await cluster.crash(node) }
      try await cluster.wait { others[0].members.count == 2 }
      let moved = try await StickySessions("chat", on: others[0], of: Chat.self, life: .seconds(600))
        .open("ann") { Chat() }
      #expect(moved.member != first.member && moved.state == Chat(text: "hei"))
      let session = try await next(others[1]).open("ann") { NextChat() }
      #expect(session.member == moved.member && session.state == NextChat(text: "hei", language: "no"))
    }
  }
}
