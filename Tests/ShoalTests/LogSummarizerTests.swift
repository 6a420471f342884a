import Shoal
import ShoalCore
import Testing

struct LogSummarizerTests {
  @Test("a hundred members that join at once are told in a few lines, and later ones have lines of their own again")
  func crowd() {
    var news = LogSummarizer()
    func at(_ seconds: UInt64) -> Instant { Instant(nanoseconds: .seconds(seconds)) }
    let told = (0..<120).filter { news.admit("member joined", about: "n\($0)", at: at(1)) }
    #expect(told == Array(0..<5))
    let early = news.takeSums(at: at(10))
    #expect(early.isEmpty && news.nextDeadline == at(11))
    let sums = news.takeSums(at: at(11))
    #expect(sums.map(\.count) == [115] && sums[0].names.first == "n5")
    // Joins are still being summed up, so that this one gets no line of its own.
    let areTold = [
      news.admit("member joined", about: "late", at: at(15)), news.admit("member died", about: "other", at: at(15)),
    ]
    #expect(areTold == [false, true])
    let later = news.takeSums(at: at(21))
    #expect(later.map(\.names) == [["late"]])
    let isTold = news.admit("member joined", about: "next", at: at(40))
    #expect(isTold && news.nextDeadline == nil)
  }
}
