/// One thing that a member has seen, for the analysis of an incident.
package struct MemberObservation: Codable, Sendable, Hashable {
  package enum Kind: String, Codable, Sendable {
    /// The subject does not answer. The observer may not have told other members yet.
    case suspected
    /// The subject answers again, after a suspicion or a death.
    case cleared
    case died
    case left
    /// A new process has taken the subject's name.
    case replaced
    /// The subject is a new process of a member that had died or left.
    case restarted
    /// The observer follows the subject as its coordinator, or no member.
    case coordinator
    /// The observer hears no other member.
    case isolated
    /// The observer's own process has not run for `seconds`, until now.
    case stalled
    /// `count` timers of the observer came late by up to `seconds`, within ten seconds from now.
    case late
    /// `count` pings of the observer, or their acks, were lost within ten seconds from now.
    case lostPings
    /// `count` of the observer's own probes of the subject failed in a row. The last one began `seconds` later.
    case missed
    /// The subject answered `count` probes in a row only through helpers or over TCP, the last one `seconds` later.
    case bypassed
    /// A datagram came from the subject, although it was suspected or held dead.
    case heard
    /// The observer heard no other member for `seconds` from now. Then it heard the member `name`, if there is one.
    case silence
    /// No member answered the observer over UDP for `seconds` from now, but `count` probes were answered in other ways.
    case withoutUDP
    /// The observer could open no connection for `seconds` from now.
    case withoutTCP
    /// `count` pings of the observer were answered far later than usual, within ten seconds from now.
    case slowAnswers
    /// For `seconds` from now, the member `name` could not write to its disk, or its health check failed.
    case diskFailed, checkFailed
    /// For `seconds` from now, the observer's health check had not passed yet.
    case starting
    /// For `seconds` from now, the observer rejected packets from the address of the dead or departed member `name`.
    case rejected
    /// A kind of a later release.
    case other

    package init(from decoder: any Decoder) throws { self = Self(rawValue: try String(from: decoder)) ?? .other }
  }

  /// A ping whose ack was lost or slow.
  package struct Loss: Codable, Sendable, Hashable {
    /// The target of the ping.
    package var name: String
    /// Seconds since the time of the observation.
    package var after: Double
    /// For a slow ack: how long it took.
    package var seconds: Double?
  }

  /// Seconds on the time axis of the report that holds this observation.
  package var time: Double
  package var kind: Kind
  /// The name and the ID of the subject: the member that the observation is about.
  package var name: String?
  package var id: NodeID?
  /// True if the subject of a change of status is a worker. The reporting member may not know the subject any more.
  package var isWorker: Bool?
  /// The raw value of `Evidence.Paths`, for a suspicion, a death or failed probes.
  package var paths: UInt8?
  /// How many other members have confirmed a suspicion, a death or a failed probe.
  package var witnesses: Int?
  package var seconds: Double?
  package var count: Int?
  /// For `missed`, `bypassed` and impairments: the seconds until that was over; nil while it goes on.
  package var endedAfter: Double?
  /// For `missed`: true if an answer of the subject has ended it, and not the word of other members.
  package var isAnswered: Bool?
  /// For `lostPings` and `slowAnswers`: the first ones.
  package var losses: [Loss]?
  /// For `rejected`: what the two processes differ in, such as `key`.
  package var differs: String?
  /// The observer's smoothed round trip to other members at that time, in seconds.
  package var roundTrip: Double

  package init(_ kind: Kind, at time: Double, roundTrip: Double = 0) {
    (self.kind, self.time, self.roundTrip) = (kind, time, roundTrip)
  }
}

/// What one member has seen within some time. Times are seconds since the beginning of that time.
package struct ObservationHistory: Codable, Sendable, Hashable {
  package var name: String
  package var id: NodeID
  /// When the process started; 0 if it is older.
  package var started = 0.0
  /// The time from which on the observations are complete.
  package var completeFrom = 0.0
  /// The coordinator that the member followed before its first observation.
  package var coordinator: String?
  /// The member's present round trip to other members, in seconds.
  package var roundTrip = 0.0
  /// The largest error of the times, in seconds: half the round trip of the question.
  package var uncertainty = 0.0
  /// True if the member records its own probes, as `missed` and the kinds after it. Nil for release 0.5.
  package var hasProbes: Bool?
  package var observations: [MemberObservation] = []

  package init(name: String, id: NodeID) { (self.name, self.id) = (name, id) }

  /// Moves all times, and keeps every figure within the `span` of a report. Figures may come from another member.
  package mutating func shift(by offset: Double, within span: Double) {
    func bounded(_ time: Double) -> Double { min(max(0, time), span) }
    func moved(_ time: Double) -> Double { time == 0 ? 0 : bounded(time + offset) }
    (started, completeFrom, roundTrip) = (moved(started), moved(completeFrom), min(max(0, roundTrip), 60))
    observations = observations.suffix(3 * ObservationLog.limit).map { observation in
      var shifted = observation
      shifted.time = bounded(observation.time + offset)
      // What began before the report is cut off at its beginning. A stall counts back from its time.
      let cut = observation.kind == .stalled ? 0 : max(0, -observation.time - offset)
      shifted.seconds = observation.seconds.map { min(max(0, $0 - cut), 1e9) }
      shifted.endedAfter = observation.endedAfter.map { bounded($0 - cut) }
      shifted.count = observation.count.map { min(max(0, $0), 1_000_000) }
      shifted.losses = observation.losses?.prefix(ObservationLog.namedLosses).map { loss in
        let after = min(max(0, loss.after), ObservationLog.countingSpan)
        return .init(name: loss.name, after: after, seconds: loss.seconds.map { min(max(0, $0), 60) })
      }
      shifted.roundTrip = min(max(0, observation.roundTrip), 60)
      return shifted
    }
  }
}
