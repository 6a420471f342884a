/// The actors of one type that run in a process, for operators.
package struct ActorFacts: Codable, Sendable, Hashable {
  /// A method that has had slow calls, in actors of one type.
  package struct Method: Codable, Sendable, Hashable {
    package var name: String
    /// Number of slow calls since the process started.
    package var count: Int
    /// Duration of the longest call, in seconds.
    package var longest: Double
    /// Seconds since the latest slow call ended.
    package var age: Double

    package init(name: String, count: Int, longest: Double, age: Double) {
      self.name = name
      self.count = count
      self.longest = longest
      self.age = age
    }
  }

  package var type: String
  /// Number of actors of this type that run in the process.
  package var running: Int
  /// Number of actors with a call under way.
  package var busy: Int
  /// Methods that have had slow calls, the longest call first.
  package var slow: [Method]

  package init(type: String, running: Int = 0, busy: Int = 0, slow: [Method] = []) {
    self.type = type
    self.running = running
    self.busy = busy
    self.slow = slow
  }
}
