import ShoalCore
import ShoalSecurity
import Testing

/// Sealed questions to all members in a network.
struct SealedSearchTests {
  private let cluster: SealedSearch.Cluster
  private let address = Array("10.0.0.5:7946".utf8)

  init() throws { cluster = SealedSearch.Cluster(id: "shoal", keyring: Keyring(try .generate())) }

  @Test("an answer opens with the question that it was given to, and with no other")
  func answers() throws {
    let search = SealedSearch(cluster)
    let answer = try #require(SealedSearch.answer(address, to: search.question, in: cluster))
    #expect(search.open(answer) == address)
    #expect(SealedSearch(cluster).open(answer) == nil)
    #expect(search.open(search.question) == nil)
    #expect(answer.count <= search.question.count)
  }

  @Test("a question from another cluster, under another key, changed or cut off is not answered")
  func outsiders() throws {
    let key = try ClusterKey.generate()
    let question = SealedSearch(SealedSearch.Cluster(id: "shoal", keyring: Keyring(key))).question
    #expect(SealedSearch.answer(address, to: question, in: cluster) == nil)
    #expect(SealedSearch.answer(address, to: question, in: .init(id: "other", keyring: Keyring(key))) == nil)
    #expect(SealedSearch.answer(address, to: question, in: .init(id: "shoal", keyring: Keyring(key))) != nil)
    for position in question.indices {
      var changed = question
      changed[position] ^= 1
      #expect(SealedSearch.answer(address, to: changed, in: .init(id: "shoal", keyring: Keyring(key))) == nil)
      let cut = Array(question[..<position])
      #expect(SealedSearch.answer(address, to: cut, in: .init(id: "shoal", keyring: Keyring(key))) == nil)
    }
  }
}
