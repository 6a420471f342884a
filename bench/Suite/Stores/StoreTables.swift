#if Tools
import Shoal
import ShoalCharts

/// The figures of several stores as Markdown: what each guarantees, what it reaches, and the ratios.
struct StoreTables {
  /// The systems, each with its name and version.
  let systems: [(system: StoreSystem, title: String)]
  let confirmation: ByteStore.Confirmation
  let pause: Double
  let samples: Samples

  var text: String {
    let guarantees = [[""] + StoreSystem.guaranteeTitles] + systems.map { [$1] + $0.guarantees(confirmation) }
    let figures = [[""] + systems.map(\.system.name)] + speedRows + faultRows
    let ratios = [["writes a second, 64 in flight", "median of the rounds", "greatest"]] + ratioRows
    return [guarantees, figures, ratios].filter { $0.count > 1 }.map(ChartTextFormatter.markdown).joined(
      separator: "\n")
  }

  private func row(_ title: String, _ name: String, _ unit: String) -> [String] {
    [title]
      + systems.map { system, _ in
        let metric = system.metric(name, unit)
        return samples.has(metric) ? ChartTextFormatter.figure(samples.figures(of: metric).p50, unit: unit) : "-"
      }
  }

  private var speedRows: [[String]] {
    ["writes", "reads"].flatMap { kind in
      [1, 64].flatMap { inFlight in
        let (title, name) = ("\(kind), \(inFlight) in flight", "\(kind)_\(inFlight)")
        let clients = [
          row("… by the system's own client", "\(name)_by_own_client", "1/s"),
          row("… by this benchmark's client", "\(name)_by_bench", "1/s"),
        ]
        let hasRivals = systems.contains { $0.system.versionCommand != nil }
        return [row("\(title): throughput", name, "1/s")] + (hasRivals && name == "writes_64" ? clients : []) + [
          row("\(title): median latency", "\(name)_p50", "s"), row("\(title): p99 latency", "\(name)_p99", "s"),
        ]
      }
    }
  }

  private var faultRows: [[String]] {
    let paused = "owner paused for \(ChartTextFormatter.plain(pause)) s"
    return [
      row("\(paused): acknowledged writes", "acknowledged", "1"), row("\(paused): lost of these", "lost", "1"),
      row("owner killed: failover time", "failover", "s"),
    ]
  }

  private var ratioRows: [[String]] {
    StoreSystem.pairs.compactMap { own, rival in
      let ratio = samples.figures(of: own.metric("over_\(rival.rawValue)", "1"))
      guard ratio.n > 0 else { return nil }
      return ["\(own.name) / \(rival.name)"]
        + [ratio.p50, ratio.max].map { ChartTextFormatter.figure($0, unit: "1") }
    }
  }
}
#endif
