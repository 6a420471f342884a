/// One value for each message lane (flow of messages with an order of its own), such as `messages` and `bulk`.
struct PerLane<Lane> {
  /// An array, not one property for each lane: accessors that choose between properties are not inlined, so each read
  /// would copy all lanes.
  private var lanes: [Lane]

  init(_ make: (MessageLane) -> Lane) { lanes = MessageLane.allCases.map(make) }

  subscript(lane: MessageLane) -> Lane {
    @inline(__always) _read { yield lanes[Int(lane.rawValue)] }
    @inline(__always) _modify { yield &lanes[Int(lane.rawValue)] }
  }

  @inline(__always) func contains(where isWanted: (borrowing Lane) -> Bool) -> Bool {
    for place in lanes.indices where isWanted(lanes[place]) { return true }
    return false
  }
}
