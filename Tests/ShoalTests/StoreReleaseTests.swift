import Shoal
import ShoalTesting
import Testing

/// Members of two successive releases share a store, and have different types for its values.
@Suite(.timeLimit(.minutes(20))) struct StoreReleaseTests {
  private struct User: Codable, Sendable, Equatable {
    var name: String
    var visits = 0
    var address: Address?
    var tags: [String: Int] = [:]
    var friends: [Friend] = []

    struct Address: Codable, Sendable, Equatable { var city: String }
    struct Friend: Codable, Sendable, Equatable { var name: String, age: Int }
  }

  /// The next release of `User`.
  private struct NextUser: Codable, Sendable, Equatable {
    var name: String
    var visits = 0
    var address: Address?
    var tags: [String: Int] = [:]
    var friends: [Friend] = []
    var plan: String?
    var balance: UInt64 = 0

    struct Address: Codable, Sendable, Equatable { var city: String, street: String }
    struct Friend: Codable, Sendable, Equatable { var name: String, age: Int, isClose: Bool }
  }

  private static let ann = NextUser(
    name: "Ann \"A\" {é}", visits: 1, address: .init(city: "Rome", street: "Via \\ 1, 2"), tags: ["a": 1, "b": 2],
    friends: [.init(name: "Bob", age: 7, isClose: true), .init(name: "Eve", age: 8, isClose: false)], plan: "pro",
    balance: .max)

  @Test("an update by the former release keeps fields that only the next one knows, and removes those that it means to")
  func update() async throws {
    try await withStores(1) { cluster in
      let users = cluster[0].store("users", of: User.self), nextUsers = cluster[0].store("users", of: NextUser.self)
      try await nextUsers.set("ann", Self.ann)
      try await users.update("ann") { user in
        var user = user
        user?.visits += 1
        user?.tags["a"] = nil
        user?.address?.city = "Oslo"
        return user
      }
      var expected = Self.ann
      (expected.visits, expected.tags) = (2, ["b": 2])
      expected.address?.city = "Oslo"
      #expect(try await nextUsers.get("ann")?.value == expected)
      try await users.update("ann") { user in User(name: user?.name ?? "") }
      #expect(try await nextUsers.get("ann")?.value.address == nil)
    }
  }

  @Test("a conflict rule of the former release keeps the fields that only the next one knows, from both sides")
  func conflict() async throws {
    try await withStores(2) { configuration in
      configuration.handlers.onConflict(in: "users", of: User.self) { conflict in
        var user = conflict.later
        user?.visits += conflict.earlier?.visits ?? 0
        return user
      }
    } test: { cluster in
      let stores = cluster.members.map { $0.store("users", of: NextUser.self) }
      try await stores[0].set("ann", NextUser(name: "Ann"))
      cluster.partition([0], from: [1])
      try await cluster.run(for: .seconds(40))
      // Both writes fall into the same millisecond.
      try await stores[0].set("ann", NextUser(name: "Ann", visits: 1, plan: "pro", balance: 1))
      try await stores[1].set("ann", NextUser(name: "Ann", visits: 2, balance: 2))
      cluster.heal()
      try await cluster.settle()
      try await cluster.wait { try await stores[0].get("ann")?.value.visits == 3 }
      #expect(try await stores[0].get("ann")?.value == NextUser(name: "Ann", visits: 3, plan: "pro", balance: 2))
    }
  }

  /// Is written in another order each time that it is read, as a `Set` may be.
  private struct Bag: Codable, Sendable {
    let words: [String]

    init(from decoder: any Decoder) throws {
      let words = try [String](from: decoder)
      self.words = Array(words.dropFirst() + words.prefix(1))
    }

    func encode(to encoder: any Encoder) throws { try words.encode(to: encoder) }
  }

  @Test("an update keeps unknown fields beside a set, and a new order of an array counts")
  func order() async throws {
    struct Old: Codable, Sendable { var tags: Bag, list: [Int], count: Int }
    struct New: Codable, Sendable { var tags = ["a", "b", "c"], list = [1, 2], count = 12, coupon: String? = "x" }
    try await withStores(1) { cluster in
      let things = cluster[0].store("things", of: New.self)
      try await things.set("a", New())
      try await cluster[0].store("things", of: Old.self).update("a") {
        $0.map { Old(tags: $0.tags, list: [2, 1], count: 21) }
      }
      let thing = try #require(try await things.get("a")?.value)
      #expect(thing.coupon == "x" && thing.list == [2, 1] && thing.count == 21 && thing.tags.count == 3)
    }
  }

  /// Reads a field by its old name first, and then by its new one.
  private struct Renamed: Codable, Sendable, Equatable {
    var title: String

    private enum Keys: String, CodingKey { case name, title }

    init(title: String) { self.title = title }

    init(from decoder: any Decoder) throws {
      let fields = try decoder.container(keyedBy: Keys.self)
      title = try fields.decodeIfPresent(String.self, forKey: .name) ?? fields.decode(String.self, forKey: .title)
    }

    func encode(to encoder: any Encoder) throws {
      var fields = encoder.container(keyedBy: Keys.self)
      try fields.encode(title, forKey: .title)
    }
  }

  @Test("an update of a value with an old name for a field counts, also where the type prefers the old name")
  func renamed() async throws {
    try await withStores(1) { cluster in
      try await cluster[0].store("users", of: User.self).set("ann", User(name: "Ann"))
      let users = cluster[0].store("users", of: Renamed.self)
      try await users.update("ann") { _ in Renamed(title: "Bob") }
      #expect(try await users.get("ann")?.value.title == "Bob")
    }
  }

  @Test("what a stored value lacks or has in another form comes from the defaults, and the rest from the store")
  func defaults() async throws {
    struct Rule: Codable, Sendable, Equatable { var path: String }
    struct Limits: Codable, Sendable, Equatable { var count = 1, size = 2 }
    struct Old: Codable, Sendable {
      var isPaused = true, mode = "sleepy", limits = ["count": 7], rules = [Rule(path: "/")]
    }
    enum Mode: String, Codable { case quick, slow }
    struct New: Codable, Sendable, Equatable {
      var isPaused = false, mode = Mode.quick, limits = Limits(), rules: [Rule] = [], region = "eu"
    }
    try await withStores(1) { cluster in
      try await cluster[0].store("things", of: Old.self).set("a", Old())
      var things = cluster[0].store("things", of: New.self)
      let error = await #expect(throws: StoreError.self) { try await things.get("a") }
      #expect(error?.code == .notCodable)
      things.defaults = New()
      let expected = New(isPaused: true, mode: .quick, limits: Limits(count: 7, size: 2), rules: [Rule(path: "/")])
      for _ in 0..<3 { #expect(try await things.get("a")?.value == expected) }
      // Only the replaced mode is logged. Missing fields are not.
      try await cluster.wait { cluster.logCount(with: "cannot decode a store entry", "mode") > 0 }
      #expect(cluster.logCount(with: "cannot decode a store entry", "mode") == 1)
      // An update of another field keeps the old mode for members that can read it.
      try await things.update("a") { thing in
        var thing = thing
        thing?.isPaused = false
        return thing
      }
      let stored = try await cluster[0].store("things", of: Old.self).get("a")?.value
      #expect(stored?.isPaused == false && stored?.mode == "sleepy")
    }
  }

  @Test("one value that cannot be read neither hides the others nor goes unnoticed")
  func unreadable() async throws {
    try await withStores(1) { cluster in
      let numbers = cluster[0].store("x", of: Int.self), words = cluster[0].store("x", of: String.self)
      for key in ["a", "b", "c"] { try await numbers.set(key, 1) }
      var changes = numbers.changes().makeAsyncIterator()
      var checked = numbers.checkedChanges().makeAsyncIterator()
      while await changes.next() != .caughtUp {}
      while let change = await checked.next(), case .set = change {}
      for _ in 0..<3 {
        try await words.set("b", "one")
        try await numbers.set("c", 2)
        guard case .set("c", let entry)? = await changes.next() else {
          Issue.record("another change")
          return
        }
        #expect(entry.value == 2)
      }
      guard case .set("b", let entry)? = await checked.next(), case .failure(let error) = entry.value else {
        Issue.record("another change")
        return
      }
      #expect(error.code == .notCodable)
      #expect(try await numbers.entries().mapValues(\.value) == ["a": 1, "c": 2])
      #expect(try await numbers.bytes.keys().sorted() == ["a", "b", "c"])
      #expect(cluster.logCount(with: "cannot decode a store entry", "key=b") == 1)
    }
  }

  @Test("who follows one key hears of no other")
  func oneKey() async throws {
    try await withStores(2) { cluster in
      let store = cluster[0].store("x", of: Int.self)
      try await store.set("mailing", 1)
      try await store.set("mail", 2)
      var changes = store.changes(of: "mail").makeAsyncIterator()
      guard case .set("mail", _)? = await changes.next() else {
        Issue.record("another change")
        return
      }
      #expect(await changes.next() == .caughtUp)
      try await store.remove("mailing")
      try await store.remove("mail")
      #expect(await changes.next() == .removed("mail"))
    }
  }

  @Test(
    "elements of an array keep their unknown fields when the array changes, and a new element gets none",
    arguments: [
      (#"[{"a":1,"b":1,"x":1}]"#, #"[{"a":1,"b":1}]"#, #"[{"a":1,"b":2}]"#, #"[{"a":1,"b":2,"x":1}]"#),
      (
        #"[{"a":1,"x":1},{"a":2,"x":2}]"#, #"[{"a":1},{"a":2}]"#, #"[{"a":3},{"a":2}]"#,
        #"[{"a":3},{"a":2,"x":2}]"#
      ),
      (#"[{"a":1,"x":1},{"a":2,"x":2}]"#, #"[{"a":1},{"a":2}]"#, #"[{"a":2},{"a":3}]"#, #"[{"a":2,"x":2},{"a":3}]"#),
      (#"[{"a":1,"x":1},{"a":2,"x":2}]"#, #"[{"a":2},{"a":1}]"#, #"[{"a":1}]"#, #"[{"a":1,"x":1}]"#),
      (
        #"[{"a":1,"x":1},{"a":1}]"#, #"[{"a":1},{"a":1}]"#, #"[{"a":0},{"a":1},{"a":1}]"#,
        #"[{"a":0},{"a":1,"x":1},{"a":1}]"#
      ),
      (
        #"[{"id":1,"a":1,"x":1}]"#, #"[{"id":1,"a":1}]"#, #"[{"id":2,"a":1},{"id":1,"a":5}]"#,
        #"[{"id":2,"a":1},{"id":1,"a":5,"x":1}]"#
      ),
      (
        #"["k",{"a":1,"x":1},"l",{"a":1}]"#, #"["l",{"a":1},"k",{"a":1}]"#, #"["l",{"a":1},"k",{"a":2}]"#,
        #"["l",{"a":1},"k",{"a":2,"x":1}]"#
      ),
      (
        #"{"l":[{"n":0,"m":[{"a":1,"x":1}]}]}"#, #"{"l":[{"n":0,"m":[{"a":1}]}]}"#,
        #"{"l":[{"n":0,"m":[{"a":1},{"a":2}]}]}"#,
        #"{"l":[{"n":0,"m":[{"a":1,"x":1},{"a":2}]}]}"#
      ),
    ])
  func arrays(stored: String, known: String, next: String, expected: String) throws {
    let whole = try #require(UnknownFields(in: Array(stored.utf8), known: Array(known.utf8))).added(
      to: Array(next.utf8))
    #expect(JSONFields.isEqual(whole[...], ArraySlice(expected.utf8)), "\(String(decoding: whole, as: UTF8.self))")
  }

  @Test("a checksum ignores order, tells values and their places apart, and is nil for damaged JSON")
  func checksums() {
    func checksum(_ text: String) -> UInt64? { UnknownFields.checksum(ofJSON: Array(text.utf8)) }
    #expect(checksum(#"{"a":[1,2],"b":"x,\"]"}"#) == checksum(#"{ "b": "x,\"]", "a": [2, 1] }"#))
    let different = [
      #"{"a":70,"b":30}"#, #"{"a":30,"b":70}"#, #"{"a":"70","b":30}"#, "{}", "[]", "[[]]", "[1,1]", "[1]", "[[1],1]",
    ]
    #expect(Set(different.compactMap(checksum)).count == different.count)
    for text in ["", "7", "[", #"{"a"#, "[}", "[]x", "[,]", String(repeating: "[", count: 100_000)] {
      #expect(checksum(text) == nil)
    }
  }
}
