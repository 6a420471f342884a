package import Shoal
import Synchronization

/// Calls that took long on the actors of this process, by type and method. Quick calls are not recorded, and cost only
/// two readings of a clock.
final class SlowActorCallStats: Sendable {
  /// Duration from which on a call counts as slow.
  private static let threshold = Duration.milliseconds(100)

  private struct Kind: Hashable {
    var type: String
    var identifier: String
  }

  private struct Record {
    var count = 0
    var longest = Duration.zero
    var latest: Duration
  }

  private let records = Mutex<[Kind: Record]>([:])
  private let runtime: any NodeRuntime

  init(_ runtime: any NodeRuntime) { self.runtime = runtime }

  /// Records a call that has ended, if it took long.
  ///
  /// - Parameter begin: when the call began, by the runtime's stopwatch.
  func note(_ type: String, _ identifier: String, since begin: Duration) {
    let now = runtime.stopwatch(isExact: false)
    guard now - begin >= Self.threshold else { return }
    records.withLock { records in
      let kind = Kind(type: type, identifier: identifier)
      var record = records[kind] ?? Record(latest: now)
      record.count += 1
      record.longest = max(record.longest, now - begin)
      record.latest = now
      records[kind] = record
    }
  }

  /// By type of actor, the methods that have had slow calls, the longest call first.
  var methods: [String: [ActorFacts.Method]] {
    Dictionary(grouping: records.withLock { $0 }, by: \.key.type).mapValues { records in
      records.map { kind, record in
        ActorFacts.Method(
          name: ActorTypeName.method(kind.identifier), count: record.count, longest: record.longest / .seconds(1),
          age: (runtime.stopwatch(isExact: false) - record.latest) / .seconds(1))
      }.sorted { $0.longest > $1.longest }
    }
  }
}

extension MeshActorSystem {
  /// What operators see of the actors of this process, by type.
  package var facts: [ActorFacts] {
    var facts: [String: ActorFacts] = [:]
    func change(_ type: String, _ body: (inout ActorFacts) -> Void) {
      body(&facts[type, default: ActorFacts(type: type)])
    }
    for (type, count) in running.counts {
      change(type) { ($0.running, $0.busy) = (count.running, count.busy) }
    }
    for (type, count) in anchored.counts { change(type) { $0.running += count } }
    for (type, methods) in slowCalls.methods { change(type) { $0.slow = methods } }
    return facts.values.sorted { $0.type < $1.type }
  }
}
