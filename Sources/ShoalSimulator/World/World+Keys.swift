import ShoalCore
import ShoalSecurity

/// A change of the cluster's key that is under way: the fault that began it, and the number (generation) of the new
/// key.
struct SimulatedKeyRotation {
  let id: FaultID
  let generation: Int
}

/// Rotates keys while the cluster runs: all nodes accept the new key first, then use it, and the old key is removed
/// last.
extension World {
  /// Time that older keys stay valid after all nodes use a new one. Packets that an old key has encrypted may still be
  /// on their way.
  private static let keyGrace = Nanoseconds.seconds(2)

  func beginRotation(_ id: FaultID, by names: [String]) {
    guard let generation = sealing.addKey() else { return }
    rotations.append(SimulatedKeyRotation(id: id, generation: generation))
    faults.keyRotations += 1
    if active.contains(where: { [.split, .cut, .flap].contains($0.fault.kind) }) { faults.rotationsInSplits += 1 }
    for name in names { node(named: name)?.keyGeneration = generation }
    handOutKeys()
  }

  /// Ends a rotation of keys: all nodes encrypt with the new key from now on. Does nothing for other faults.
  func endRotation(_ id: FaultID) {
    guard let position = rotations.firstIndex(where: { $0.id == id }) else { return }
    let generation = rotations.remove(at: position).generation
    for node in nodes where node.endedAt == nil { node.keyGeneration = max(node.keyGeneration, generation) }
    handOutKeys()
    queue.add(.keysRetire(Int32(truncatingIfNeeded: generation)), at: clock + Self.keyGrace)
  }

  func keysRetire(before generation: Int) {
    sealing.removeKeys(before: generation)
    handOutKeys()
  }

  private func handOutKeys() {
    for node in nodes where node.endedAt == nil {
      node.keyGeneration = max(node.keyGeneration, sealing.accepted.lowerBound)
      if let keyring = sealing.keyring(sealingWith: node.keyGeneration) { node.sealed?.setKeyring(keyring) }
    }
  }
}
