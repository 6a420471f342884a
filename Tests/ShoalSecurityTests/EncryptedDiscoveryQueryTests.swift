import ShoalCore
import ShoalSecurity
import Testing

/// Sealed questions to all members in a network.
struct EncryptedDiscoveryQueryTests {
  private let cluster: EncryptedDiscoveryQuery.Cluster
  private let address = Array("10.0.0.5:7946".utf8)

  init() throws { cluster = EncryptedDiscoveryQuery.Cluster(id: "shoal", keyring: Keyring(try .generate())) }

  @Test("an answer opens with the question that it was given to, and with no other")
  func answers() throws {
    let search = EncryptedDiscoveryQuery(cluster)
    let answer = try #require(EncryptedDiscoveryQuery.answer(address, to: search.question, in: cluster))
    #expect(search.open(answer) == address)
    #expect(EncryptedDiscoveryQuery(cluster).open(answer) == nil)
    #expect(search.open(search.question) == nil)
    #expect(answer.count <= search.question.count)
  }

  @Test("a question from another cluster, under another key, changed or cut off is not answered")
  func outsiders() throws {
    let key = try ClusterKey.generate()
    let question = EncryptedDiscoveryQuery(EncryptedDiscoveryQuery.Cluster(id: "shoal", keyring: Keyring(key))).question
    #expect(EncryptedDiscoveryQuery.answer(address, to: question, in: cluster) == nil)
    #expect(EncryptedDiscoveryQuery.answer(address, to: question, in: .init(id: "other", keyring: Keyring(key))) == nil)
    #expect(EncryptedDiscoveryQuery.answer(address, to: question, in: .init(id: "shoal", keyring: Keyring(key))) != nil)
    for position in question.indices {
      var changed = question
      changed[position] ^= 1
      #expect(
        EncryptedDiscoveryQuery.answer(address, to: changed, in: .init(id: "shoal", keyring: Keyring(key))) == nil)
      let cut = Array(question[..<position])
      #expect(EncryptedDiscoveryQuery.answer(address, to: cut, in: .init(id: "shoal", keyring: Keyring(key))) == nil)
    }
  }
}
