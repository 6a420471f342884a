#if Tools
import Foundation

/// Requests that `wrk` repeats against one server, from one thread.
struct HTTPLoad: Sendable {
  let port: Int
  var token = ""
  let method: String
  /// Paths and bodies, which are sent in turns. Neither may contain `]]`.
  let requests: [(path: String, body: String)]

  func run(clients: Int, seconds: Int, in folder: URL) async throws -> StoreLoad.Result {
    let script = folder.appendingPathComponent("load.lua")
    try self.script.write(to: script, atomically: false, encoding: .utf8)
    let options = ["-t1", "-c\(clients)", "-d\(seconds)", "--timeout", "60", "-s", script.path]
    let output = try await StoreLoad.output(of: ["wrk"] + options + ["http://127.0.0.1:\(port)"])
    return try JSONDecoder().decode(StoreLoad.Result.self, from: Data(output.drop { $0 != "{" }.utf8))
  }

  private var script: String {
    """
    local requests, place = {\(requests.map { "{[[\($0.path)]], [[\($0.body)]]}" }.joined(separator: ",\n"))}, 0
    \(token.isEmpty ? "" : "wrk.headers.Authorization = [[Bearer \(token)]]")
    function init()
      for i, r in ipairs(requests) do requests[i] = wrk.format("\(method)", r[1], nil, r[2] ~= "" and r[2] or nil) end
    end
    function request()
      place = place % #requests + 1
      return requests[place]
    end
    function done(all, latency)
      local e = all.errors
      io.write(string.format('{"perSecond": %f, "p50": %f, "p99": %f, "failed": %d}',
        (all.requests - e.status) / all.duration * 1e6, latency:percentile(50) / 1e6, latency:percentile(99) / 1e6,
        e.status + e.connect + e.read + e.write + e.timeout))
    end
    """
  }
}
#endif
