package import ShoalCore

/// The kind of an event, without its payload.
package enum EventKind: UInt8, Sendable, BitwiseCopyable {
  case joined, updated, suspected, recovered, died, left, reaped, admitted, isolated, isolationEnded, joinFailed,
    stopped, metadataChanged, coordinatorChanged
}

extension EngineEvent {
  package var kind: EventKind {
    switch self {
    case .joined: .joined
    case .updated: .updated
    case .metadataChanged: .metadataChanged
    case .suspected: .suspected
    case .recovered: .recovered
    case .died: .died
    case .left: .left
    case .reaped: .reaped
    case .admitted: .admitted
    case .isolated: .isolated
    case .isolationEnded: .isolationEnded
    case .joinFailed: .joinFailed
    case .coordinatorChanged: .coordinatorChanged
    case .stopped: .stopped
    }
  }

  /// The member that the event is about; nil for events about the node's isolation, failed join, coordinator or end.
  package var member: Member? {
    switch self {
    case .joined(let member), .updated(let member), .metadataChanged(let member), .suspected(let member),
      .recovered(let member),
      .died(let member), .left(let member), .reaped(let member), .admitted(let member, _):
      member
    case .isolated, .isolationEnded, .joinFailed, .coordinatorChanged, .stopped: nil
    }
  }
}
