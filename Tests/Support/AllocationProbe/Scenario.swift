import EngineWorkload
import ShoalCore

/// One kind of traffic: a preparation that is not counted, and a step that is measured many times.
struct Scenario {
  let name: String
  /// Number of calls of `step` after each call of `prepare`.
  let steps: Int
  /// Number of calls of `prepare` in a round.
  var batches = 1
  /// The allocations that each step may make for news that the engine has to keep.
  var allowance = Allowance.nothing
  /// A counter of the engine that shows whether the intended traffic has taken place, and its smallest rise per step.
  let proof: (counter: (EngineCounters) -> UInt64, perStep: Double)
  /// Prepares the batch of steps with this number. Its allocations are not counted.
  let prepare: (Subject, Int) -> Void
  /// Makes the step with this number in its batch, and may allocate within `allowance`.
  let step: (Subject, Int) -> Void

  enum Allowance {
    case nothing
    /// A notice to the operator.
    case notice
    /// A new record: its bytes, and sometimes more room in the tables of members.
    case record
    /// A new record, and a digest (hashes of the member list) to compare with a member that was dead and has returned.
    case recordAndDigest

    func allocations(inSteps steps: Int) -> Int {
      switch self {
      case .nothing: 0
      case .notice: steps + 8
      case .record: 3 * steps + 8
      case .recordAndDigest: 5 * steps + 8
      }
    }

    /// The note that is printed after the scenario's name.
    var text: String {
      switch self {
      case .nothing: ""
      case .notice: " (a notice)"
      case .record: " (a new record)"
      case .recordAndDigest: " (a new record, a digest)"
      }
    }
  }

  static func all(for subject: Subject) -> [Scenario] {
    let known = subject.crowd.members.suffix(8).map { MembershipUpdate.alive($0) }
    return [
      exchange("ping → ack", subject.datagram(.ping), ({ $0.datagramsSent }, 1)),
      exchange("ping → ack, known news", subject.datagram(.ping, carrying: known), ({ $0.updatesStale }, 8)),
      exchange("gossip, known news", subject.datagram(.gossip, carrying: known), ({ $0.updatesStale }, 8)),
      freshNews(subject), answeredRequest(subject), unansweredRequest(subject), ownProbes, probesThroughHelpers,
      probesByStream, suspicionCleared, newRecords, comingsAndGoings,
      // This scenario comes last, because it declares members dead. The engine may allocate for that as time passes,
      // which would disturb the other scenarios.
      accusedAgain(subject),
    ]
  }

  /// Delivers a datagram once in each step, from changing members.
  private static func exchange(
    _ name: String, _ bytes: [UInt8], _ proof: (counter: (EngineCounters) -> UInt64, perStep: Double)
  ) -> Scenario {
    Scenario(name: name, steps: 20_000, proof: proof) { subject, _ in
      subject.script = .answer
    } step: { subject, step in
      subject.receive(bytes, from: subject.crowd.sender(step))
    }
  }

  /// Sends a suspicion, a death and a goodbye that the engine already knows.
  private static func accusedAgain(_ subject: Subject) -> Scenario {
    let members = subject.crowd.members
    let evidence = Evidence(accuser: members[1].id, witnesses: [members[2].id, members[3].id], paths: .direct)
    let updates: [MembershipUpdate] = [
      .suspect(claim(members[members.count - 12]), evidence), .dead(claim(members[members.count - 13]), evidence),
      .left(claim(members[members.count - 14]), .left),
    ]
    let bytes = subject.datagram(.ping, carrying: updates)
    return Scenario(name: "ping → ack, known accusations", steps: 20_000, proof: ({ $0.updatesStale }, 3)) {
      subject, _ in
      subject.script = .answer
      subject.receive(subject.datagram(.gossip, carrying: updates), from: members[1].id)
    } step: { subject, step in
      subject.receive(bytes, from: members[1 + step % 8].id)
    }
  }

  private static func claim(_ record: MemberRecord) -> MembershipUpdate.Claim {
    MembershipUpdate.Claim(id: record.id, incarnation: 1 << 20)
  }

  /// Sends pings whose acks carry news that the engine has just learned.
  private static func freshNews(_ subject: Subject) -> Scenario {
    let members = subject.crowd.members
    let bytes = subject.datagram(.ping)
    return Scenario(
      name: "ping → ack, fresh news in the ack", steps: 4, batches: 500, proof: ({ $0.updatesSent }, 6)
    ) { subject, round in
      subject.script = .answer
      let news = members[16..<32].map { MembershipUpdate.alive($0.with(incarnation: UInt64(2 + round))) }
      for update in news { subject.receive(subject.datagram(.gossip, carrying: [update]), from: members[2].id) }
    } step: { subject, step in
      subject.receive(bytes, from: subject.crowd.sender(step))
    }
  }

  /// Sends requests to ping another member, which answers.
  private static func answeredRequest(_ subject: Subject) -> Scenario {
    let bytes = subject.datagram(.pingRequest, target: subject.crowd.members[subject.crowd.members.count / 2].id)
    return Scenario(name: "ping request → ping → ack → ack", steps: 20_000, proof: ({ $0.datagramsSent }, 2)) {
      subject, round in
      subject.script = .answer
      // Each ping has a timer, which lasts longer than the ping. These rounds make room for all timers that run at
      // once, so that the measured steps allocate nothing.
      for step in 0..<2_000 {
        subject.receive(bytes, from: subject.crowd.sender(step))
        subject.advance(by: .milliseconds(1))
      }
    } step: { subject, step in
      subject.receive(bytes, from: subject.crowd.sender(step))
      subject.advance(by: .milliseconds(1))
    }
  }

  /// Sends requests to ping another member, which is silent. The engine answers each request with a nack after a
  /// timeout.
  private static func unansweredRequest(_ subject: Subject) -> Scenario {
    let bytes = subject.datagram(.pingRequest, target: subject.crowd.members[subject.crowd.members.count / 2].id)
    return Scenario(name: "ping request → ping, silence → nack", steps: 10_000, proof: ({ $0.datagramsSent }, 2)) {
      subject, _ in
      subject.script = .answer
    } step: { subject, step in
      subject.script = .silent
      subject.receive(bytes, from: subject.crowd.sender(step))
      subject.script = .answer
      subject.advance(by: .milliseconds(500))
    }
  }

  private static var ownProbes: Scenario {
    Scenario(name: "own probes, all answered", steps: 10_000, proof: ({ $0.probesAcked }, 0.9)) { subject, _ in
      subject.script = .answer
    } step: { subject, _ in
      subject.advance(by: .seconds(1))
    }
  }

  private static var probesThroughHelpers: Scenario {
    Scenario(name: "own probes, nacks, helpers' acks", steps: 10_000, proof: ({ $0.nacksReceived }, 0.5)) {
      subject, _ in
      subject.script = .answerThroughHelpers
    } step: { subject, _ in
      subject.advance(by: .seconds(1))
    }
  }

  /// Blocks datagrams between members. Each probe fails until a ping over a stream is answered.
  private static var probesByStream: Scenario {
    Scenario(
      name: "own probes, nacks, an answer by stream", steps: 5_000, allowance: .notice,
      proof: ({ $0.streamPingsAnswered }, 0.9)
    ) { subject, _ in
      subject.script = .answerStreams
    } step: { subject, _ in
      subject.advance(by: .seconds(1))
    }
  }

  /// A member answers neither a probe nor the first check of the suspicion that follows, and then answers again.
  private static var suspicionCleared: Scenario {
    Scenario(name: "suspicion raised, looked at twice, cleared", steps: 1_000, proof: ({ $0.suspicionsCleared }, 0.9)) {
      subject, _ in
      subject.script = .answer
    } step: { subject, _ in
      let raised = subject.engine.counters.suspicionsRaised
      subject.script = .nack
      subject.advance(until: { $0.suspicionsRaised > raised }, limit: .seconds(3))
      subject.advance(by: .milliseconds(350))
      subject.script = .answer
      subject.advance(by: .milliseconds(450))
    }
  }

  /// Each member in turn tells of a new version of its record, and the engine passes it on.
  private static var newRecords: Scenario {
    Scenario(
      name: "update applied and passed on", steps: 50, batches: 20, allowance: .record,
      proof: ({ $0.updatesApplied }, 1)
    ) { subject, batch in
      subject.script = .answer
      subject.prepared = subject.crowd.members[40..<90].map { member in
        (member.id, subject.datagram(.gossip, carrying: [.alive(member.with(incarnation: UInt64(1_000 + batch)))]))
      }
    } step: { subject, step in
      subject.tell(step)
      subject.advance(by: .milliseconds(250))
    }
  }

  /// A member is declared dead, leaves the probe ring, comes back under a new record and enters the ring again.
  private static var comingsAndGoings: Scenario {
    Scenario(
      name: "death, return, ring follows", steps: 20, batches: 20, allowance: .recordAndDigest,
      proof: ({ $0.updatesApplied }, 2)
    ) { subject, batch in
      subject.script = .answer
      let accuser = subject.crowd.members[1].id
      subject.prepared = subject.crowd.members.suffix(30).prefix(20).flatMap { member in
        let claim = MembershipUpdate.Claim(id: member.id, incarnation: UInt64(2_000 + 2 * batch))
        let death = MembershipUpdate.dead(claim, Evidence(accuser: accuser, paths: .direct))
        let comeback = MembershipUpdate.alive(member.with(incarnation: claim.incarnation + 1))
        return [
          (accuser, subject.datagram(.gossip, carrying: [death])),
          (member.id, subject.datagram(.gossip, carrying: [comeback])),
        ]
      }
    } step: { subject, step in
      subject.tell(2 * step)
      subject.advance(by: .seconds(3))
      subject.tell(2 * step + 1)
      subject.advance(by: .seconds(3))
    }
  }
}
