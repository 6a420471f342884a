#if Tools
import Shoal
package import ShoalCore
import ShoalIncidents

extension IncidentRecord {
  /// Adds the events from before all members' own records, as after a deploy. Agents pass their events on to new ones.
  package mutating func inherit(_ events: [EventReport]) {
    let end = firstRecorded
    var (observations, coordinator) = ([MemberObservation](), String?.none)
    // The members that have died or left, and the processes that are missed.
    var (ended, absent) = (Set<String>(), Set<NodeID>())
    for event in events {
      let time = (Double(event.time) - Double(start)) / 1_000
      guard time >= 0 else {
        if event.kind == "coordinator" { coordinator = event.coordinator?.name }
        continue
      }
      guard let kind = Self.kind(of: event) else { continue }
      let member = event.member?.member
      // Later events only end what has begun before.
      guard time < end || member.map({ absent.contains($0.id) }) == true && kind != .suspected && kind != .died else {
        continue
      }
      var observation = MemberObservation(kind, at: min(time, seconds))
      (observation.name, observation.id, observation.paths) = (
        member?.name ?? event.coordinator?.name, member?.id, event.paths
      )
      if let member {
        if member.quorumRole == .worker { observation.isWorker = true }
        guard kind != .restarted || ended.contains(member.name), kind != .cleared || absent.contains(member.id) else {
          continue
        }
        if kind == .suspected || kind == .died { absent.insert(member.id) } else { absent.remove(member.id) }
        if [.died, .left, .replaced].contains(kind) { ended.insert(member.name) }
      }
      observations.append(observation)
    }
    guard !observations.isEmpty else { return }
    var first = MemberObservation(.coordinator, at: 0)
    first.name = coordinator
    inherited = (coordinator == nil ? [] : [first]) + observations
  }

  private static func kind(of event: EventReport) -> MemberObservation.Kind? {
    switch event.kind {
    case "suspected", "silent": .suspected
    case "recovered", "answers": .cleared
    case "died": .died
    case "left": event.member?.leaveReason == .superseded ? .replaced : .left
    case "joined": .restarted
    case "coordinator": .coordinator
    default: nil
    }
  }
}
#endif
