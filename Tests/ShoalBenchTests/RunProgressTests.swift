import ShoalBench
import Testing

@Suite struct RunProgressTests {
  @Test("no estimate more than doubles the length of a run whose work lies at its beginning", arguments: [20, 70, 99])
  func earlyWork(secondsOfFirstFifth early: Int) {
    // The run takes 100 s in all.
    var run = RunProgress(first: (time: 0, share: 0))
    let estimates = (20...95).compactMap { percent in
      let later = Double((100 - early) * (percent - 20)) / 80
      run.latest = (time: Double(early) + later, share: Double(percent) / 100)
      return run.end
    }
    #expect(!estimates.isEmpty)
    #expect(estimates.filter { !(99...200).contains($0) } == [])
  }
}
