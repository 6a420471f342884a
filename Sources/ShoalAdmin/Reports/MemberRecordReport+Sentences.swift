#if Tools
import Foundation
import Shoal
package import ShoalCore

extension MemberRecordReport {
  /// The record in plain sentences, for operators: the status, its beginning, the accuser, and the evidence.
  ///
  /// - Parameter now: the agent's clock, as in `MemberStatusExplanation.now`.
  package func sentences(now: UInt64) -> [String] {
    let state = member.leaveReason == nil ? "is \(standing) since" : "\(standing) at"
    var sentences = ["\(member.name) (\(member.id.short), \(member.endpoint)) \(state) \(time(statusSince, now: now))."]
    if let cut, member.status == .dead {
      return sentences + [
        "\(cut): no member of its region answered within the cross-region timeout, so all were declared dead."
      ]
    }
    if member.status.isLiving { sentences += condition }
    if let cut { sentences.append("\(cut), so this node gets no direct answer from any member there.") }
    if let suspicion { sentences.append(suspicion) }
    if suspectedHere, member.status == .alive {
      sentences.append("This node suspects it, but has not gossiped that yet; probing continues.")
    }
    if let detour {
      let since = "It has not answered this node's UDP pings since \(Self.clock(detour.since)), but answers"
      sentences.append(
        detour.helper.map { "\(since) through \($0.label): the link is broken." }
          ?? "\(since) over TCP: UDP is blocked between the two.")
    }
    if let connectsItselfSince {
      sentences.append(
        "This node cannot connect to it since \(Self.clock(connectsItselfSince)), but it connects back on request: inbound TCP there is "
          + "blocked.")
    }
    if let evidence {
      sentences.append(evidence.sentence)
      sentences.append(evidence.pathSentence)
    }
    if let verdict { sentences.append(verdict) }
    return sentences
  }

  /// Sentences about the member's impairments, its health check and its drain.
  private var condition: [String] {
    var sentences = member.impairments.phrases.map { "It is not available: \($0)." }
    if let check {
      let failure = check.lastFailure.map {
        " The last failure, at \(Self.clock(check.lastFailureAt ?? 0)): \(TerminalText.line($0))"
      }
      sentences.append("\(check.failures) of its \(check.runs) health checks have failed.\(failure ?? "")")
    }
    if member.isDrained {
      let reason = drain?.reason.map { " Reason: \(TerminalText.line($0))" } ?? ""
      sentences.append("It is drained\(drain?.persists == true ? ", also after a restart" : "").\(reason)")
    }
    return sentences
  }

  private var standing: String {
    switch member.leaveReason {
    case .left: "left (graceful leave)"
    case .evicted: "left (evicted by an operator)"
    case .superseded: "left (superseded by a newer process of the same name)"
    case .nameConflict: "left (an older member has the same name)"
    case nil: member.isSelf ? "\(member.status.name) (this agent)" : member.status.name
    }
  }

  private var suspicion: String? {
    guard let suspectedAt, let suspicionMilliseconds else {
      return member.status == .alive && !member.isSelf && !suspectedHere ? "No member suspects it." : nil
    }
    let length = Self.length(milliseconds: suspicionMilliseconds)
    let start = Self.clock(suspectedAt)
    switch member.status {
    case .suspect: return "It has been suspected since \(start), for \(length) so far."
    case .alive where suspectedAt <= statusSince:
      return "It was suspected at \(start) and refuted that after \(length)."
    case .dead: return "It was suspected at \(start); the suspicion lasted \(length)."
    case .alive, .left: return "It was last suspected at \(start)."
    }
  }

  private var verdict: String? {
    guard let decidedHere else { return nil }
    guard decidedHere else { return "Declared dead by another member; this agent learned it by gossip." }
    if let paths = evidence?.paths, paths.contains("alone") {
      return paths.contains("refused")
        ? "Declared dead by this agent: connection refused, and no other member was left to confirm it."
        : "Declared dead by this agent: no peer was reachable, and the isolation timeout expired."
    }
    return evidence?.paths.contains("refused") == true
      ? "Declared dead by this agent: connection refused."
      : "Declared dead by this agent: the suspicion timed out without a refutation."
  }

  private func time(_ instant: UInt64, now: UInt64) -> String {
    guard now >= instant else { return Self.clock(instant) }
    return "\(Self.clock(instant)), \(Self.length(milliseconds: now - instant)) ago"
  }

  /// A time as text, as in `2026-03-01 12:00:00.250 UTC`.
  package static func clock(_ milliseconds: UInt64) -> String {
    let date = Date(timeIntervalSince1970: Double(milliseconds / 1_000))
    let fraction = String(1_000 + milliseconds % 1_000).dropFirst()
    let seconds = date.formatted(
      .iso8601.year().month().day().dateTimeSeparator(.space).time(includingFractionalSeconds: false))
    return "\(seconds).\(fraction) UTC"
  }

  /// A length of time as text, as in `250 ms`, `4.2 s`, `3 min 20 s`, `2 h 5 min` or `3 d 4 h`.
  package static func length(milliseconds: UInt64) -> String {
    let seconds = milliseconds / 1_000
    switch seconds {
    case 0: return "\(milliseconds) ms"
    case ..<60: return "\(seconds).\(milliseconds % 1_000 / 100) s"
    case ..<3_600: return "\(seconds / 60) min \(seconds % 60) s"
    case ..<86_400: return "\(seconds / 3_600) h \(seconds / 60 % 60) min"
    default: return "\(seconds / 86_400) d \(seconds / 3_600 % 24) h"
    }
  }
}

extension Impairments {
  /// Each impairment as a part of a sentence about a member.
  package var phrases: [String] {
    let all: [(Impairments, String)] = [
      (.service, "its health check fails"), (.starting, "its health check has not passed yet"),
      (.disk, "it cannot write to its disk"), (.packetLoss, "it loses most of its packets"),
      (.tcp, "its TCP connections fail"),
    ]
    return all.filter { contains($0.0) }.map(\.1)
  }
}

extension MemberRecordReport.Node {
  /// The member's name, or the beginning of its ID when the name is not known.
  package var label: String { name ?? "an unnamed node (\(id.prefix(8)))" }
}

extension MemberRecordReport.Accusation {
  var sentence: String {
    guard !witnesses.isEmpty else { return "Suspected by \(accuser.label); not confirmed by another member." }
    return "Suspected by \(accuser.label), confirmed by \(joined(witnesses.map(\.label)))."
  }

  var pathSentence: String {
    // If a TCP connection was refused or stalled, the sentence says so, and leaves out that there was no answer over
    // TCP.
    let hasVerdictOverTCP = paths.contains("refused") || paths.contains("stalled")
    let tried = paths.filter { $0 != "stream" || !hasVerdictOverTCP }.map { path in
      switch path {
      case "direct": "a UDP ping timed out"
      case "indirect": "an indirect ping timed out"
      case "stream": "a TCP ping timed out"
      case "alone": "no other member was reachable to confirm it"
      case "region": "no member of its region answered"
      case "stalled": "the process did not respond on an accepted TCP connection, so it is paused"
      case "refused": "a TCP connection was refused, so the process is gone"
      default: "the path \"\(path)\" failed"
      }
    }
    return tried.isEmpty ? "This agent has no probe details." : "Evidence: \(joined(tried))."
  }

  private func joined(_ parts: [String]) -> String {
    parts.count < 2 ? parts.joined() : parts.dropLast().joined(separator: ", ") + " and " + parts[parts.count - 1]
  }
}
#endif
