#if Bench
import ArgumentParser
import Foundation

/// Turns a command line with lists, such as `--nodes 10,100`, into an experiment for each combination of the values.
package struct Sweep {
  /// Maximum number of combinations. A chart has a letter for each.
  private static let limit = 26

  /// A word that holds a list: the text before the list, and the values.
  private struct List {
    let place: Int
    let prefix: Substring
    /// What the values are, for the names of the experiments.
    let title: String
    let values: [Substring]
  }

  let experiments: [Experiment]

  /// The names of the experiments, as in `nodes 10, gossip.fanout=2`.
  package var names: [String] { experiments.map(\.name) }

  /// - Returns: nil for a command line that has no list, or runs no scenario.
  /// - Throws: an error for the user when one of the combinations is wrong.
  package init?(_ words: [String]) throws {
    guard ShoalBench.scenarios.contains(where: { $0.configuration.commandName == words.first }),
      !words.contains("--help"), !words.contains("-h")
    else { return nil }
    let lists = try words.indices.dropFirst().compactMap { try Self.list(at: $0, in: words) }
    guard !lists.isEmpty else { return nil }
    var variants = [(names: [String](), words: words)]
    for list in lists {
      variants = variants.flatMap { variant in
        list.values.map { value in
          var words = variant.words
          words[list.place] = "\(list.prefix)\(value)"
          return (variant.names + ["\(list.title)\(value)"], words)
        }
      }
      guard variants.count <= Self.limit else {
        throw ValidationError("the lists give more than \(Self.limit) combinations; shorten them")
      }
    }
    experiments = try variants.map { variant in
      var experiment = try Experiment(words: variant.words)
      experiment.name = variant.names.joined(separator: ", ")
      return experiment
    }
  }

  private static func list(at place: Int, in words: [String]) throws -> List? {
    let word = words[place]
    guard word.contains(",") else { return nil }
    // The value follows its option as the next word, or behind an equals sign.
    let joined = word.prefixMatch(of: /(--[a-z-]+)=/)
    let option = joined.map { String($0.1) } ?? words[place - 1]
    var start = joined?.range.upperBound ?? word.startIndex
    guard option.hasPrefix("--"), !(PictureFiles.options + ["--expect"]).contains(option),
      option != "--config" || !FileManager.default.fileExists(atPath: String(word[start...]))
    else { return nil }
    var title = "\(option.dropFirst(2)) "
    if option == "--set", let name = word[start...].prefixMatch(of: /[^=,]*=/) {
      (title, start) = (String(name.output), name.range.upperBound)
    }
    let values = word[start...].split(separator: ",", omittingEmptySubsequences: false)
    guard
      !values.contains(where: { $0.isEmpty || $0.contains(/^0[0-9]/) || option == "--set" && $0.contains(/\.\w+=/) })
    else {
      throw ValidationError(
        "\(option) \(word.dropFirst(joined?.0.count ?? 0)): a comma separates values to compare, as in 10,100,1000. "
          + "Write numbers as 1000 or 0.05, and repeat --set for each setting")
    }
    let same =
      option == "--set"
      ? words.count { $0.contains(title) } : words.count { $0 == option || $0.hasPrefix("\(option)=") }
    guard same == 1 || option == "--without" else {
      throw ValidationError(
        "\(option == "--set" ? String(title.dropLast()) : option) is given twice; put all values into one list")
    }
    return List(place: place, prefix: word[..<start], title: title, values: values)
  }
}
#endif
