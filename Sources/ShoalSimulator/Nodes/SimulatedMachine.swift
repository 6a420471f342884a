import ShoalCore

/// A simulated machine with a name and an address. One process at a time runs on it.
struct SimulatedMachine {
  let name: String
  let endpoint: Endpoint
  /// The seed addresses through which the machine's processes join.
  var seeds: [SeedAddress]
  /// The metadata of the machine's processes. It is kept over restarts, as if from a configuration file.
  var metadata: [UInt8] = []
  /// The content of the machine's state file; nil without a file.
  var memory: DurableVoteState?
  /// What the components of the machine's processes keep over restarts, by the components' names.
  var states: [String: PersistedComponentData] = [:]
  /// The latest process on this machine; -1 while there never was one.
  var process: Int32 = -1
  var clock = SimulatedMachineClock()
  /// The build (version of Shoal) that the machine's processes run.
  var build = Build.current
  /// Whether the machine has power. A port without a process refuses connections; a machine without power is silent.
  var isPowered = true
  /// Whether the disk is full, and the write of the state file that waits for it.
  var isDiskFull = false
  var unkept: (process: Int32, version: UInt64, content: DurableVoteState)?
  /// Whether the machine's processes have another key than the cluster. All such machines share that key.
  var hasWrongKey = false

  /// The address of a machine: 10.0.0.1 for the first, and so on, with the same port for all.
  static func endpoint(at index: Int) -> Endpoint { Endpoint(v4: UInt32(firstAddress + index), port: port) }

  /// The index of the machine at an address; nil when none of `count` machines has it.
  static func index(of endpoint: Endpoint, count: Int) -> Int32? {
    let base = Self.endpoint(at: 0)
    guard endpoint.family == .v4, endpoint.port == port, endpoint.low >= base.low,
      endpoint.low - base.low < UInt64(count)
    else { return nil }
    return Int32(endpoint.low - base.low)
  }

  static let port: UInt16 = 7_946
  private static let firstAddress = 0x0A00_0001
}
