/// Change of the data that a component of the node keeps on disk.
package struct ComponentStateChange: Sendable {
  package let name: String
  /// Version of this change. Later changes of the component's data have higher versions.
  package let version: UInt64
  /// New state of the component, which replaces the one before; nil when only records have changed.
  package private(set) var state: [UInt8]?
  /// Records that the component has set or removed, in the order in which it did so.
  package private(set) var records: [PersistedComponentRecord]
  package private(set) var log: ComponentLogAppend?

  /// Merges this change with a later one. Used when this change has not been written to disk before the later one came.
  package func followed(by later: ComponentStateChange) -> ComponentStateChange {
    var both = later
    both.state = later.state ?? state
    both.records = records + later.records
    if let log, later.log?.replacesLog != true {
      both.log = ComponentLogAppend(records: log.records + (later.log?.records ?? []), replacesLog: log.replacesLog)
    }
    return both
  }
}

/// Bytes that a component keeps under a key. `value` is nil for a removed record.
package struct PersistedComponentRecord: Sendable {
  package let key: [UInt8]
  package let value: [UInt8]?
}

/// All data of a component that is on disk.
package struct PersistedComponentData: Sendable {
  package private(set) var state: [UInt8]?
  package private(set) var records: [[UInt8]: [UInt8]]
  package private(set) var log: [[UInt8]] = []

  package init(state: [UInt8]? = nil, records: [[UInt8]: [UInt8]] = [:]) {
    self.state = state
    self.records = records
  }

  package mutating func take(_ change: ComponentStateChange) {
    state = change.state ?? state
    for record in change.records { records[record.key] = record.value }
    if change.log?.replacesLog == true { log = [] }
    log += change.log?.records ?? []
  }
}

/// Records that a component has added to its log.
package struct ComponentLogAppend: Sendable {
  package var records: [[UInt8]]
  /// Whether the earlier records are dropped.
  package let replacesLog: Bool

  package init(records: [[UInt8]], replacesLog: Bool) { (self.records, self.replacesLog) = (records, replacesLog) }
}

/// A value that a component has emitted for the application.
package struct ComponentResult: Sendable {
  package let component: String
  package let value: any Sendable
}
