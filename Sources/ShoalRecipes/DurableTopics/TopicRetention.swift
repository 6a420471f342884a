/// Which publications a durable topic keeps. The oldest ones are dropped as soon as any limit is exceeded, whether or not
/// consumers have them.
public struct TopicRetention: Sendable, Hashable {
  /// The number of publications; nil for no limit.
  public var count: Int?
  /// The size of all publications in bytes, with 32 bytes added for each. The latest publication is kept even if it is
  /// larger.
  public var bytes: Int
  /// The age of a publication; nil for no limit.
  public var age: Duration?

  /// Creates a retention. Default: 16 MiB, without other limits.
  public init(count: Int? = nil, bytes: Int = 16 << 20, age: Duration? = nil) {
    (self.count, self.bytes, self.age) = (count, bytes, age)
  }

  /// The stored form: count, bytes and milliseconds, with 0 for no limit.
  var numbers: [UInt64] { [UInt64(clamping: count ?? 0), UInt64(clamping: bytes), age?.milliseconds ?? 0] }

  init(numbers: [UInt64]) {
    self.init(
      count: numbers[0] == 0 ? nil : Int(clamping: numbers[0]), bytes: Int(clamping: numbers[1]),
      age: numbers[2] == 0 ? nil : .milliseconds(numbers[2]))
  }
}
