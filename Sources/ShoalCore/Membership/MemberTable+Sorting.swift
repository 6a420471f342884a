extension MemberTable {
  typealias SortKey = (id: NodeID, index: SlotIndex)

  /// Returns the occupied ones of some slots with their NodeIDs, sorted by NodeID.
  ///
  /// NodeIDs are random, so a bucket sort by their first bits takes linear time. A joiner sorts all members at once.
  func sortedByID(_ indices: ArraySlice<SlotIndex>) -> [SortKey] {
    var keys: [SortKey] = []
    keys.reserveCapacity(indices.count)
    for index in indices where isOccupied(index) { keys.append((id(index), index)) }
    let bucketCount = keys.count
    func bucket(of key: SortKey) -> Int { Int(key.id.high.multipliedFullWidth(by: UInt64(bucketCount)).high) }
    var ends = [Int32](repeating: 0, count: bucketCount + 1)
    for key in keys { ends[bucket(of: key) + 1] += 1 }
    for position in 0..<bucketCount { ends[position + 1] += ends[position] }
    var sorted = keys
    for key in keys {
      let bucket = bucket(of: key)
      sorted[Int(ends[bucket])] = key
      ends[bucket] += 1
    }
    var start = 0
    for end in ends.dropLast().lazy.map({ Int($0) }) {
      Self.sort(start..<end, of: &sorted)
      start = end
    }
    return sorted
  }

  private static func sort(_ bucket: Range<Int>, of keys: inout [SortKey]) {
    // Only NodeIDs that are not random make a large bucket.
    guard bucket.count <= 16 else { return keys.replaceSubrange(bucket, with: keys[bucket].sorted { $0.id < $1.id }) }
    for next in bucket.dropFirst() {
      var place = next
      while place > bucket.lowerBound, keys[place].id < keys[place - 1].id {
        keys.swapAt(place, place - 1)
        place -= 1
      }
    }
  }
}
