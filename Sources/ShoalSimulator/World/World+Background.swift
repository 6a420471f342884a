import ShoalCore

/// Keeps a simulated cluster busy while something else happens.
extension World {
  /// Lets random members change a tag, at a steady rate, until a time since the world began.
  package func publishUpdates(perSecond rate: Int, until end: Duration = .seconds(86_400)) {
    publishUpdate(0, every: .seconds(1) / rate, until: end, random: PRNG(seed: StableHash.combine(seed, 15)))
  }

  private func publishUpdate(_ number: Int, every interval: Duration, until end: Duration, random: PRNG) {
    guard now < end else { return }
    var random = random
    let machine = machines[random.below(machines.count)]
    if let node = node(named: machine.name), node.isAdmitted {
      setTags(node.engine.myself.tags.merging(["load": "\(number)"]) { $1 }, of: machine.name)
    }
    after(interval) { [random] in $0.publishUpdate(number + 1, every: interval, until: end, random: random) }
  }
}
