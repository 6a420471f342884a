#if Bench
import ArgumentParser
import Foundation
import ShoalCharts

/// The files to which a command writes its curves.
struct PictureFiles: ParsableArguments, Sendable {
  @Option(
    help: ArgumentHelp(
      "Write an HTML page with the curves, the gossip tree, each member's view, and the traffic.", valueName: "file"))
  var html: String?

  @Option(help: ArgumentHelp("Write the curves as an image.", valueName: "file"))
  var svg: String?

  @Option(help: ArgumentHelp("Write the samples behind the curves.", valueName: "file"))
  var csv: String?

  /// The options that name a file for results.
  static let options = ["--json", "--html", "--svg", "--csv"]

  var paths: [String] { [html, svg, csv].compactMap(\.self) }

  /// Refuses files that would overwrite each other, or one of `others`.
  func checkApart(from others: [String?]) throws {
    let all = (paths + others.compactMap(\.self)).map { URL(fileURLWithPath: $0).resolvingSymlinksInPath().path }
    guard Set(all).count < all.count else { return }
    throw ValidationError("one file is named twice; give --json, --html, --svg, --csv and --config a file each")
  }

  /// Checks before any work is done that the files can be written afterwards.
  func begin() throws { for path in paths { try Terminal.checkWritable(path) } }

  /// Writes the files that were asked for. The others are not made.
  func write(page: () throws -> HTMLReportPage, image: () -> String, samples: () -> String) throws {
    if let html { try Terminal.write(Data(try page().html().utf8), to: html) }
    if let svg { try Terminal.write(Data(image().utf8), to: svg) }
    if let csv { try Terminal.write(Data(samples().utf8), to: csv) }
  }
}

extension [String] {
  /// These words of a command line without the files for results, which do not belong to what was measured.
  var withoutFiles: [String] {
    indices.filter { place in
      !PictureFiles.options.contains { option in
        self[place] == option || self[place].hasPrefix("\(option)=") || place > 0 && self[place - 1] == option
      }
    }.map { self[$0] }
  }

  /// The command for a shell that gives these words to `shoal-bench`.
  var shellCommand: String {
    (["shoal-bench"] + self).map { word in
      word.wholeMatch(of: /[A-Za-z0-9_.,:=\/+-]+/) != nil ? word : "'\(word.replacing("'", with: #"'\''"#))'"
    }.joined(separator: " ")
  }
}
#endif
