import Shoal
import Synchronization

/// Keeps one member's store entries in a Redis hash.
///
/// Give each member its own server. Members that share a server lose their replicas together.
final class RedisStorage: EntryStorage {
  private struct State {
    var connection: RedisConnection?
    /// The numbers of the last confirmed write and of the last sent write.
    var confirmed = 0
    var sent = 0
  }

  private let host: String
  private let port: Int
  private let keys: (entries: String, number: String)
  private let state = Mutex(State())

  /// A script is atomic. The numbers refuse a write that has timed out and arrives after later ones, and detect a
  /// server that has lost confirmed writes.
  private static let script = """
    local last = tonumber(redis.call('GET', KEYS[2]) or 0)
    if last < tonumber(ARGV[1]) then return redis.error_reply('Redis has lost writes; restart this member') end
    if last >= tonumber(ARGV[2]) then return redis.error_reply('a later write has overtaken this one') end
    redis.call('SET', KEYS[2], ARGV[2])
    for i = 3, #ARGV, 3 do
      if ARGV[i] == 'set' then redis.call('HSET', KEYS[1], ARGV[i + 1], ARGV[i + 2])
      else redis.call('HDEL', KEYS[1], ARGV[i + 1]) end
    end
    return 1
    """

  init(host: String, port: Int, member: String) {
    (self.host, self.port, keys) = (host, port, ("shoal:\(member):entries", "shoal:\(member):writes"))
  }

  func load() throws -> [[UInt8]: [UInt8]] {
    try withConnection { redis, state in
      // The gap refuses the writes of an earlier process that are still on their way.
      let number = try redis.call(["INCRBY", keys.number, "1000000"]).first ?? []
      state.sent = Int(String(decoding: number, as: UTF8.self)) ?? 0
      state.confirmed = state.sent
      let fields = try redis.call(["HGETALL", keys.entries])
      return stride(from: 1, to: fields.count, by: 2).reduce(into: [:]) { $0[fields[$1 - 1]] = fields[$1] }
    }
  }

  func write(_ records: [StoredRecord]) throws {
    try withConnection { redis, state in
      state.sent += 1
      _ = try redis.call(
        ["EVAL", Self.script, "2", keys.entries, keys.number, "\(state.confirmed)", "\(state.sent)"],
        records.flatMap { [Array(($0.value == nil ? "remove" : "set").utf8), $0.key, $0.value ?? []] })
      state.confirmed = state.sent
    }
  }

  /// After an error, the member repeats its write, which then gets a new connection.
  private func withConnection<Result: Sendable>(_ body: (RedisConnection, inout State) throws -> Result) throws
    -> Result
  {
    try state.withLock { state in
      let redis = try state.connection.take() ?? connect()
      let result = try body(redis, &state)
      state.connection = redis
      return result
    }
  }

  private func connect() throws -> RedisConnection {
    let redis = try RedisConnection(host: host, port: port)
    for (setting, value) in [("appendonly", "yes"), ("appendfsync", "always"), ("maxmemory-policy", "noeviction")]
    where try redis.call(["CONFIG", "GET", setting]).last != Array(value.utf8) {
      throw RedisConnection.Failure("Redis at \(host):\(port) can lose writes; start it with --\(setting) \(value)")
    }
    return redis
  }
}
