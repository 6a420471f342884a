import ShoalCore
import Testing

/// Every claim of a small space: four states, four incarnations.
private let claims: [UpdatePrecedence] = MemberStatus.allCases.flatMap { status in
  (0..<4 as Range<UInt64>).map { UpdatePrecedence(status: status, incarnation: $0) }
}

private func merge(_ left: UpdatePrecedence, _ right: UpdatePrecedence) -> UpdatePrecedence { max(left, right) }

@Suite("Precedence")
struct UpdatePrecedenceTests {
  @Test("merging is idempotent, commutative and associative over the whole small space")
  func mergeLaws() {
    for a in claims {
      #expect(merge(a, a) == a)
      for b in claims {
        #expect(merge(a, b) == merge(b, a))
        for c in claims { #expect(merge(merge(a, b), c) == merge(a, merge(b, c))) }
      }
    }
  }

  @Test("left beats everything, at any incarnation, and is never beaten")
  func leftIsFinal() {
    for incarnation in [0, 1, UInt64.max] {
      let left = UpdatePrecedence(status: .left, incarnation: 0)
      for status in [MemberStatus.alive, .suspect, .dead] {
        #expect(left > UpdatePrecedence(status: status, incarnation: incarnation))
      }
    }
  }

  @Test("a higher incarnation beats any accusation of a lower one")
  func incarnationDecides() {
    #expect(UpdatePrecedence(status: .alive, incarnation: 2) > UpdatePrecedence(status: .dead, incarnation: 1))
    #expect(UpdatePrecedence(status: .alive, incarnation: 1) < UpdatePrecedence(status: .suspect, incarnation: 1))
    #expect(UpdatePrecedence(status: .suspect, incarnation: 1) < UpdatePrecedence(status: .dead, incarnation: 1))
  }

  @Test("numbers that only rise may not jump further than their limit")
  func jumps() {
    #expect(IncarnationJumpLimit.isAcceptable(from: 5, to: 5 + IncarnationJumpLimit.limit))
    #expect(!IncarnationJumpLimit.isAcceptable(from: 5, to: 6 + IncarnationJumpLimit.limit))
    #expect(IncarnationJumpLimit.isAcceptable(from: .max, to: 0))
    #expect(!IncarnationJumpLimit.isAcceptable(from: 0, to: .max))
  }
}
