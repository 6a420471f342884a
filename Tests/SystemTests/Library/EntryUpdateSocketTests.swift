import Shoal
import Testing

/// Updates of entries on real sockets.
@Suite(.timeLimit(.minutes(5))) struct EntryUpdateSocketTests {
  private struct Append: EntryUpdate {
    var text: String
    func apply(to list: inout UpdatedEntry<String>) -> Int {
      list.value = (list.value ?? "") + text
      return list.value?.count ?? 0
    }
  }

  @Test("an update that is too long, or would make the value too long, says so at once", arguments: [false, true])
  func tooLong(hasHandler: Bool) async throws {
    let nodes = try await MeshHarness.storeCluster(3, copies: 3) { if hasHandler { $0.handlers.onUpdate(Append.self) } }
    let store = nodes[0].store("lists", of: String.self)
    #expect(try await store.update("a", Append(text: "1")) == 1)
    let long = String(repeating: "x", count: 1 << 20)
    let value = await #expect(throws: StoreError.self) { try await store.update("a", Append(text: long)) }
    #expect(value?.code == .notUnderstood && value?.message.contains("bytes long") == true)
    let argument = await #expect(throws: StoreError.self) {
      try await store.update("a", Append(text: String(repeating: long, count: 17)))
    }
    #expect(argument?.code == .invalidInput && argument?.mayBeApplied == false)
    #expect(try await store.get("a")?.value == "1")
    await MeshHarness.shutdown(nodes)
  }
}
