import Foundation
import Programs
import Testing

extension FieldTests {
  /// The pages of `shoal-bench --html` in a browser, on a machine without a network.
  @Suite struct BenchPageTests {
    /// A script that returns how many cells of the matrix show the colour of a style variable.
    private static func cells(_ colour: String, of size: Int) -> String {
      """
      const canvas = document.querySelector('canvas'), pen = canvas.getContext('2d'), { side, margin } = layoutOf(\(size));
      pen.fillStyle = getComputedStyle(canvas).getPropertyValue('--\(colour)');
      const at = place => margin + (place + 0.4) * side;
      const hex = cell => [...pen.getImageData(at(cell % \(size)), at(Math.floor(cell / \(size))), 1, 1).data]
        .slice(0, 3).reduce((text, byte) => text + byte.toString(16).padStart(2, '0'), '#');
      return [...Array(\(size * size)).keys()].filter(cell => hex(cell) === pen.fillStyle).length;
      """
    }

    @Test("on a terminal, a long run shows its progress and the time left")
    func progress() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1")
        // The estimate appears when half of the run is done, and not within its first second. This run takes about
        // ten seconds of CPU time, which leaves room for a much faster machine and for a much busier one.
        let bench = "\(BuiltPrograms.path(of: "shoal-bench")) steady --nodes 1000 --runs 1 --duration 400"
        try network.start(["script", "--quiet", "--flush", "--command", bench, "/dev/null"], on: "n1", as: "bench")
        try await network.until("the time left is shown") {
          network.log(of: "bench").contains(/0 of 1 run done, \d+ %, about \d+ (s|min) left/)
        }
      }
    }

    @Test("the pages open without an error, and the slider shows members join, an update spread, and a partition heal")
    func pages() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1")
        let browser = try await Browser.start(on: "n1", in: network)
        func open(_ command: String) throws {
          try network.on("n1", "\(BuiltPrograms.path(of: "shoal-bench")) \(command) --html \(network.folder)/page.html")
          try browser.open("file://\(network.folder)/page.html")
          #expect(try browser.run("return document.querySelector('#command').innerText.includes('\(command)')") as Bool)
        }
        func cells(_ colour: String) throws -> Int { try browser.run(Self.cells(colour, of: 20)) }
        func count(_ selector: String) throws -> Int {
          try browser.run("return document.querySelectorAll('\(selector)').length")
        }
        let (home, end) = ("\u{E011}", "\u{E010}")

        try open("converge --nodes 20")
        try await browser.type(home, into: "#time")
        #expect(try cells("alive") == 1)
        try await browser.type(end, into: "#time")
        #expect(try cells("alive") == 400)
        #expect(try count("#curve polyline") == 2 && count("#tree circle") == 20 && count("#traffic rect") > 0)

        try open("disseminate --nodes 20 --loss 0.2")
        #expect(try count("#tree g.told path") + count("#tree g.again path:not([opacity])") == 19)
        #expect(try count("#tree g.lost path") > 0 && count("#tree g.again path") > 0)
        try await browser.type(end, into: "#time")
        #expect(try cells("blue") == 20)
        try await browser.until("main", says: "got lost")

        try open("split --nodes 20")
        try await browser.type(home, into: "#time")
        #expect(try cells("alive") == 400)
        // Fourteen members hold six dead, and the other way round. The page checks each frame, since polls miss frames.
        let _: Bool = try browser.run(
          """
          const red = () => { \(Self.cells("red", of: 20)) };
          new MutationObserver(() => { window.wasSplit ||= red() === 2 * 14 * 6; })
            .observe(document.querySelector('#moment'), { childList: true });
          return true;
          """)
        try await browser.press("Play")
        try await browser.until("window.wasSplit")
        try await browser.type(end, into: "#time")
        #expect(try cells("alive") == 400)
        try await browser.until("#correct", says: "100 %")

        try open("sim --seed 7")
        try await browser.until("main", says: "everything heals")
        try await browser.until("#moment", says: "s")
        #expect(try browser.consoleErrors() == [])
      }
    }
  }
}
