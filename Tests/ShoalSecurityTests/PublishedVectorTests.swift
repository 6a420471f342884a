import CSodium
import Foundation
import ShoalSecurity
import Testing

private struct NoiseFile: Decodable {
  struct Vector: Decodable, CustomTestStringConvertible {
    struct Message: Decodable {
      let payload: String
      let ciphertext: String
    }
    let protocol_name: String
    let init_prologue: String
    let init_psks: [String]?
    let init_ephemeral: String
    let resp_ephemeral: String?
    let init_static: String?
    let resp_static: String?
    let handshake_hash: String?
    let messages: [Message]
    var testDescription: String { protocol_name }
  }
  let vectors: [Vector]
}

private struct HKDFFile: Decodable {
  struct Vector: Decodable {
    let ikm, salt, info, prk, okm: String
    let length: Int
  }
  let vectors: [Vector]
}

private struct AEADFile: Decodable {
  let plaintext, associated, key, nonce, ciphertext, tag: String
}

@Suite("Published vectors")
struct PublishedVectorTests {
  /// The cacophony project's vectors for patterns with static keys. They are not part of this project.
  private static let staticVectors =
    ProcessInfo.processInfo.environment["SHOAL_SAMPLES"].flatMap {
      $0.isEmpty ? nil : "\($0)/vectors/noise_static_keys.json"
    }

  @Test("every vector of NN and NNpsk0 passes: both sides, the handshake hash, and the messages that follow")
  func noise() throws {
    let file = try VectorFile.load("noise_nn_nnpsk0", as: NoiseFile.self)
    #expect(file.vectors.count >= 2)
    for vector in file.vectors { try play(vector) }
  }

  @Test(
    "every vector of XX and XXpsk3 passes",
    .enabled(
      if: staticVectors != nil,
      "needs SHOAL_SAMPLES, with tests/vectors/cacophony.txt of the snow project as vectors/noise_static_keys.json"))
  func staticKeys() throws {
    let file = try JSONDecoder().decode(
      NoiseFile.self, from: Data(contentsOf: URL(fileURLWithPath: try #require(Self.staticVectors))))
    let vectors = file.vectors.filter { $0.protocol_name.wholeMatch(of: /Noise_XX(psk3)?_25519_\w+_SHA256/) != nil }
    #expect(vectors.count == 4)
    for vector in vectors { try play(vector) }
  }

  private func play(_ vector: NoiseFile.Vector) throws {
    let function = vector.protocol_name.contains("AESGCM") ? NoiseCipher.Function.aesGCM : .chaChaPoly
    guard function.isAvailable else { return }
    func side(_ role: NoiseHandshake.Role, _ ephemeral: String?, _ secret: String?) throws -> NoiseHandshake {
      NoiseHandshake(
        role: role, function, prologue: try Hexadecimal.bytes(vector.init_prologue),
        preSharedKey: try vector.init_psks?.first.map(Hexadecimal.bytes),
        staticKeys: try secret.map { KeyPair(secret: try Hexadecimal.bytes($0)) },
        ephemeral: try ephemeral.map(Hexadecimal.bytes))
    }
    var initiator = try side(.initiator, vector.init_ephemeral, vector.init_static)
    var responder = try side(.responder, vector.resp_ephemeral, vector.resp_static)
    let payloads = try vector.messages.map { try Hexadecimal.bytes($0.payload) }
    var written = [initiator.writeFirst(payload: payloads[0])]
    var read = [responder.readFirst(written[0])]
    written.append(responder.writeSecond(payload: payloads[1]) ?? [])
    read.append(initiator.readSecond(written[1]))
    if vector.init_static != nil {
      written.append(initiator.writeThird(payload: payloads[2]) ?? [])
      read.append(responder.readThird(written[2]))
    }
    #expect(read == Array(payloads[..<read.count]))
    let (hash, otherHash) = (initiator.hash, responder.hash)
    #expect(hash == otherHash)
    if let expected = vector.handshake_hash { #expect(Hexadecimal.text(hash) == expected) }
    let (keys, otherKeys) = (initiator.split(), responder.split())
    #expect(keys.sending.bytes == otherKeys.receiving.bytes)
    #expect(keys.receiving.bytes == otherKeys.sending.bytes)
    var fromInitiator = NoiseCipher(function, key: keys.sending)
    var fromResponder = NoiseCipher(function, key: keys.receiving)
    for index in written.count..<payloads.count {
      let sealed =
        index % 2 == 0
        ? fromInitiator.encrypt(payloads[index], associated: [])
        : fromResponder.encrypt(payloads[index], associated: [])
      written.append(sealed ?? [])
    }
    #expect(written.map { Hexadecimal.text($0) } == vector.messages.map(\.ciphertext))
  }

  @Test("HKDF with SHA-256 passes the cases of RFC 5869")
  func hkdf() throws {
    let file = try VectorFile.load("rfc5869_hkdf_sha256", as: HKDFFile.self)
    for vector in file.vectors {
      let key = HKDF.extract(
        salt: try Hexadecimal.bytes(vector.salt), inputKey: try Hexadecimal.bytes(vector.ikm))
      #expect(Hexadecimal.text(key) == vector.prk)
      let output = HKDF.expand(key, info: try Hexadecimal.bytes(vector.info), count: vector.length)
      #expect(Hexadecimal.text(output) == vector.okm)
    }
  }

  @Test("the library's XChaCha20-Poly1305 passes the vector of its draft")
  func aead() throws {
    let vector = try VectorFile.load("xchacha20poly1305", as: AEADFile.self)
    let plaintext = try Hexadecimal.bytes(vector.plaintext)
    let associated = try Hexadecimal.bytes(vector.associated)
    var sealed = [UInt8](repeating: 0, count: plaintext.count + 16)
    _ = unsafe crypto_aead_xchacha20poly1305_ietf_encrypt(
      &sealed, nil, plaintext, UInt64(plaintext.count), associated, UInt64(associated.count), nil,
      try Hexadecimal.bytes(vector.nonce), try Hexadecimal.bytes(vector.key))
    #expect(Hexadecimal.text(sealed) == vector.ciphertext + vector.tag)
  }
}
