/// A few NodeIDs in the order in which they were added, stored without an allocation.
package struct NodeIDList<Room: NodeIDStorage>: Sendable, BitwiseCopyable, RandomAccessCollection {
  /// Capacity. When the list is full, further NodeIDs are not added.
  package static var limit: Int { MemoryLayout<Room>.size / MemoryLayout<NodeID>.stride }

  private var room = Room()
  package private(set) var count = 0

  package init() {}

  /// Makes a list of the first of `ids`, as many as fit.
  package init(_ ids: some Sequence<NodeID>) {
    for id in ids { append(id) }
  }

  package var startIndex: Int { 0 }
  package var endIndex: Int { count }

  package subscript(position: Int) -> NodeID {
    precondition((0..<count).contains(position), "beyond the end of a list of NodeIDs")
    // Safe: `room` is a row of NodeIDs, which are plain bytes, and `position` is below their number.
    return unsafe withUnsafeBytes(of: room) { bytes in
      unsafe bytes.load(fromByteOffset: position * MemoryLayout<NodeID>.stride, as: NodeID.self)
    }
  }

  package mutating func append(_ id: NodeID) {
    guard count < Self.limit else { return }
    let position = count
    // Safe: `room` is a row of NodeIDs, which are plain bytes, and `position` is below its capacity.
    unsafe withUnsafeMutableBytes(of: &room) { bytes in
      unsafe bytes.storeBytes(of: id, toByteOffset: position * MemoryLayout<NodeID>.stride, as: NodeID.self)
    }
    count += 1
  }
}

extension NodeIDList: Hashable {
  package static func == (left: Self, right: Self) -> Bool { left.elementsEqual(right) }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(count)
    for id in self { hasher.combine(id) }
  }
}

/// The storage of a `NodeIDList`: a row of NodeIDs, and nothing else.
package protocol NodeIDStorage: Sendable, BitwiseCopyable {
  /// Makes storage that holds `.unknown` everywhere.
  init()
}

/// Storage for five NodeIDs, such as the witnesses that support a suspicion.
package struct FiveNodeIDs: NodeIDStorage {
  private var ids = (NodeID.unknown, NodeID.unknown, NodeID.unknown, NodeID.unknown, NodeID.unknown)
  package init() {}
}

/// Storage for 16 NodeIDs, such as the helpers of a probe.
package struct SixteenNodeIDs: NodeIDStorage {
  private typealias Four = (NodeID, NodeID, NodeID, NodeID)
  private static var four: Four { (.unknown, .unknown, .unknown, .unknown) }

  private var ids = (four, four, four, four)
  package init() {}
}
