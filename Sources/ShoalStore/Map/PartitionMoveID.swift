/// Identifies a move: one partition that is copied to one member.
package struct PartitionMoveID: Sendable, Hashable {
  package let partition: Int
  package let move: PlacementMap.Move

  package init(partition: Int, move: PlacementMap.Move) {
    self.partition = partition
    self.move = move
  }
}
