import ShoalTesting

/// Compares the log of a campaign with the documented guarantees.
struct Judge {
  let records: CallLog.Records
  /// The start of the campaign, from which findings count their times.
  let start: MeshClock.Instant

  var violations: [String] { registers + requests + lock + jobs + limit + actors }

  /// The calls of the client that have failed. A rolling restart causes none.
  var failedClientCalls: [String] {
    records.calls.filter { $0.caller == "client" && $0.number == nil }.map { "\(describe($0)) has failed" }
  }

  /// Each key is linearizable, in the order of its versions.
  private var registers: [String] {
    Workload.keys.flatMap { key -> [String] in
      let done = (calls(.write) + calls(.read)).filter { $0.key == key && $0.number != nil }
      var values: [UInt64: Int?] = [:]
      return done.compactMap { call in
        guard case .done(let version, let value) = call.outcome else { return nil }
        if let value, records.calls[value].isRefused { return "\(describe(call)) has found a refused write" }
        if let other = values.updateValue(value, forKey: version), other != value {
          return "\(describe(call)) has another value than an equal version"
        }
        let later = done.first { earlier in
          guard let end = earlier.end, end < call.begin, let number = earlier.number else { return false }
          return number > version || number == version && call.kind == .write
        }
        return later.map { "\(describe(call)) is older than \(describe($0))" }
      }
    }
  }

  /// A request runs at most once, and not at all when its error says so.
  private var requests: [String] {
    calls(.request).compactMap { call in
      let count = records.begun[call.id]?.count ?? 0
      return allowedEffects(of: call).contains(count) ? nil : "\(describe(call)) has run \(count) times"
    }
  }

  /// A holder acts no more once a later holder has acted.
  private var lock: [String] {
    zip(records.lockActs, records.lockActs.dropFirst()).filter { $1.token < $0.token }.map { later, earlier in
      "\(earlier.holder) acts under the lock at \(earlier.time - start), although \(later.holder) has it"
    }
  }

  /// A planned job runs to its end at least once, and never early. A refused job never runs.
  private var jobs: [String] {
    calls(.job).compactMap { call in
      let first = records.begun[call.id]?.first
      if call.number != nil, !records.finishedJobs.contains(call.id) {
        return "\(describe(call)) has never run to its end"
      }
      if call.isRefused, first != nil { return "\(describe(call)) has run" }
      return first.flatMap {
        $0 < call.begin + Workload.jobDelay ? "\(describe(call)) has run early, at \($0 - start)" : nil
      }
    }
  }

  /// In any span of time, the limit allows no more than a full budget and what refills meanwhile.
  private var limit: [String] {
    let allowed = calls(.limit).filter { $0.number == 1 }
    return allowed.indices.compactMap { first in
      var end = allowed[first].begin
      for (count, call) in zip(1..., allowed[first...]) {
        end = max(end, call.end ?? end)
        // Lifetimes of entries are whole milliseconds, so the budget may refill slightly early.
        let spans = (end - allowed[first].begin + .milliseconds(count)) / Workload.limit.period
        if Double(count) > Double(Workload.limit.count) * (1 + spans) {
          return "the limit has allowed \(count) uses from \(describe(allowed[first])) to \(describe(call))"
        }
      }
      return nil
    }
  }

  /// No change of an actor that a caller was told of is lost, none is made twice, and no refused change is made.
  private var actors: [String] {
    calls(.actor).compactMap { call in
      let ledger = records.ledgers[call.key] ?? []
      let positions = ledger.indices.filter { ledger[$0] == call.id }
      let isRight =
        allowedEffects(of: call).contains(positions.count) && call.number.map { positions == [Int($0)] } ?? true
      return isRight ? nil : "\(describe(call)) is in the actor's state at \(positions)"
    }
  }

  private func calls(_ kind: CallLog.Kind) -> [CallLog.Call] { records.calls.filter { $0.kind == kind } }

  private func allowedEffects(of call: CallLog.Call) -> ClosedRange<Int> {
    call.number != nil ? 1...1 : call.isRefused ? 0...0 : 0...1
  }

  private func describe(_ call: CallLog.Call) -> String {
    "\(call.kind) \(call.id) of \(call.caller) on \"\(call.key)\" (\(call.begin - start) to \(call.end.map { "\($0 - start)" } ?? "the end"): \(call.outcome))"
  }
}
