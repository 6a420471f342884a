import ShoalRaft

/// Text values by key, with compare-and-set.
struct Registers: RaftStateMachine, Codable {
  struct Register: Codable {
    var value = "-"
    var version = 0
  }

  struct Command: Codable {
    var key: String
    var value: String
    /// The write is applied only if the register has this value. Nil for no condition.
    var expected: String?
  }

  static let name = "registers"

  private var registers: [String: Register] = [:]

  subscript(key: String) -> Register { registers[key] ?? Register() }

  /// Returns the new version; nil if the register does not have the expected value.
  mutating func apply(_ command: Command) -> Int? {
    let old = self[command.key]
    guard command.expected ?? old.value == old.value else { return nil }
    registers[command.key] = Register(value: command.value, version: old.version + 1)
    return old.version + 1
  }
}
