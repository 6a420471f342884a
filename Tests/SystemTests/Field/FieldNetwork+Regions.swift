import Foundation

/// Regions: machines on switches of their own, between which packets are delayed.
extension FieldNetwork {
  /// Copies each frame from the tap device of one region to those of the others, after the latency between them. Not
  /// every kernel has netem, which would do that.
  private static let delayLine = """
    import fcntl, heapq, itertools, json, os, select, struct, sys, time
    latencies, taps, queue, order = json.loads(sys.argv[1]), [], [], itertools.count()
    for region in range(len(latencies)):
        taps.append(os.open('/dev/net/tun', os.O_RDWR))
        fcntl.ioctl(taps[-1], 0x400454CA, struct.pack('16sH', b'uplink-%d' % region, 0x1002))  # TUNSETIFF: a tap
    while True:
        for tap in select.select(taps, [], [], max(0, queue[0][0] - time.monotonic()) if queue else None)[0]:
            frame = os.read(tap, 65536)
            for other, latency in zip(taps, latencies[taps.index(tap)]):
                if other != tap:
                    heapq.heappush(queue, (time.monotonic() + latency / 1000, next(order), other, frame))
        while queue and queue[0][0] <= time.monotonic():
            os.write(*heapq.heappop(queue)[2:])
    """

  /// Whether this user may make tap devices, which regions need.
  static let hasTaps = FileManager.default.isWritableFile(atPath: "/dev/net/tun")

  /// Moves machines to one switch for each region.
  ///
  /// - Parameter latencies: one way in milliseconds, from each region to each region.
  func divide(into regions: [[String]], latencies: [[Int]]) throws {
    for (number, names) in regions.enumerated() {
      try onSwitch("ip link add region-\(number) type bridge && ip link set region-\(number) up")
      try onSwitch("ip tuntap add dev uplink-\(number) mode tap && ip link set uplink-\(number) up")
      try setUplink(of: number, isUp: true)
      for name in names { try onSwitch("ip link set port-\(name) master region-\(number)") }
    }
    try startOnSwitch(["python3", "-c", Self.delayLine, "\(latencies)"], as: "delay-line")
  }

  func setUplink(of region: Int, isUp: Bool) throws {
    try onSwitch("ip link set uplink-\(region) \(isUp ? "master region-\(region)" : "nomaster")")
  }
}
