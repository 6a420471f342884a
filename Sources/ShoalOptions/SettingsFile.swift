#if Tools
import Foundation
import Shoal
import ShoalInput
import Yams

/// The settings of an agent in a file of YAML or JSON.
package struct SettingsFile {
  /// Why a file has no settings at all.
  package struct Failure: Error, CustomStringConvertible {
    package let description: String
    /// Whether another attempt may succeed. A missing file may come later, as with a disk that is mounted late.
    package var mayPass = false
  }

  /// The options that the file sets, each with the words that set it on a command line.
  package private(set) var settings: [(name: String, words: [String])] = []
  /// The mistakes in the file, as sentences.
  package private(set) var faults: [String] = []

  /// Most uses of YAML aliases in a file. A file with more is refused: aliases of aliases grow exponentially, and the
  /// parser itself expands those that are keys.
  private static let aliasLimit = 20

  /// Reads the file at `path`.
  ///
  /// - Parameters:
  ///   - options: the options that the file may set.
  ///   - ignored: names of further options, whose values are not read.
  /// - Throws: `Failure` that names the file.
  package init(path: String, options: [AgentOption], ignoring ignored: Set<String> = []) throws {
    let text: String
    do { text = try TextFile.read(path) } catch {
      throw Failure(
        description: "The configuration \(path) cannot be read: \(FileFailure.reason(for: error)).",
        mayPass: !(error is TextFile.Failure))
    }
    guard Self.aliases(in: text) <= Self.aliasLimit else {
      throw Failure(description: "\(path) uses more than \(Self.aliasLimit) YAML aliases; write the values out.")
    }
    let root: Yams.Node?
    do { root = try Yams.compose(yaml: text) } catch {
      guard !Self.isDuplicate(error), let json = Self.plainJSON(text) else {
        throw Failure(description: "\(path) is neither YAML nor JSON: \(Self.fault(in: error, text))")
      }
      root = try Yams.compose(yaml: json)
    }
    guard let root else { return }
    guard let mapping = root.mapping else {
      throw Failure(description: "\(path) must be a map of setting names to values, as in \"bind: 0.0.0.0:7946\".")
    }
    for (key, value) in mapping where !ignored.contains(key.string ?? "") {
      guard let option = options.first(where: { $0.name == key.string }), option.name != "config" else {
        faults.append(Self.unknown(key.string, among: options))
        continue
      }
      do { settings.append((option.name, try Self.words(option, value))) } catch {
        faults.append("\(option.name) \((error as? AgentOption.Rule)?.text ?? "\(error)").")
      }
    }
  }

  /// Counts each `*name` for which the text also has `&name`, even in comments and quotes.
  private static func aliases(in text: String) -> Int {
    func names(after sign: Unicode.Scalar) -> [[UInt8]] {
      text.utf8.split(separator: UInt8(ascii: sign), omittingEmptySubsequences: false).dropFirst().map { rest in
        Array(rest.prefix { $0 < 0x80 && (isalnum(Int32($0)) != 0 || "-_".utf8.contains($0)) })
      }
    }
    let anchors = Set(names(after: "&"))
    return names(after: "*").count { !$0.isEmpty && anchors.contains($0) }
  }

  private static func unknown(_ name: String?, among options: [AgentOption]) -> String {
    guard let name else { return "setting names must be strings." }
    let nearest = SpellingSuggestion.nearest(to: name, among: options.map(\.name))
    return "\(name) is not a setting" + (nearest.map { "; did you mean \($0)?" } ?? ".")
  }

  /// Turns a value into words of a command line. A list, or a text with commas, gives the option several times. Only
  /// some options, such as tags, take names with values.
  private static func words(_ option: AgentOption, _ value: Yams.Node) throws -> [String] {
    if option.name.hasSuffix("-command") { try checkCommand(value) }
    if let list = value.sequence, option.isRepeating {
      // Values of a list are not split at their commas.
      return try list.flatMap { item in
        guard item.sequence == nil else { throw AgentOption.Rule(text: "has a nested list") }
        return item.scalar == nil ? try words(option, item) : try option.words(try plainText(item))
      }
    }
    if let mapping = value.mapping, option.hasNames {
      return try mapping.flatMap { key, value in
        guard let name = key.string, value.scalar != nil else {
          throw AgentOption.Rule(text: "must be a map of strings")
        }
        guard value.null == nil else { throw AgentOption.Rule(text: "has no value for \(name)") }
        return try option.words("\(name)=\(value.string ?? "")")
      }
    }
    if let mapping = value.mapping, option.isRepeating {
      // If no key has a value, the user has written a colon after each name by mistake. The keys are then taken as a
      // list.
      if mapping.allSatisfy({ $0.key.string != nil && $0.value.null != nil }) {
        return try mapping.flatMap { try option.words($0.key.string ?? "") }
      }
      throw AgentOption.Rule(
        text:
          "takes a list of strings, as in [a, b]; a string with a colon and a space, or an IPv6 address, needs quotes"
      )
    }
    let text = try plainText(value)
    return try option.values(in: text).flatMap(option.words)
  }

  /// Refuses a shell command whose first characters YAML has taken for its own syntax.
  private static func checkCommand(_ value: Yams.Node) throws {
    guard let scalar = value.scalar else {
      throw AgentOption.Rule(text: "takes a command as one string; put quotes around it, as in '[ -e FILE ]'")
    }
    guard !scalar.tag.description.hasPrefix("!") else {
      throw AgentOption.Rule(text: "begins with \"!\", which YAML would drop; put quotes around the command")
    }
  }

  private static func plainText(_ value: Yams.Node) throws -> String {
    guard let text = value.string else {
      throw AgentOption.Rule(text: "takes one value; an IPv6 address needs quotes")
    }
    guard value.null == nil, !text.isEmpty else { throw AgentOption.Rule(text: "has no value") }
    return text
  }

  private static func isDuplicate(_ error: any Error) -> Bool {
    if case .duplicatedKeysInMapping? = error as? YamlError { true } else { false }
  }

  /// Rewrites JSON without escaped characters. Programs may write an emoji as a pair of escapes, which YAML does not
  /// know.
  private static func plainJSON(_ text: String) -> String? {
    guard let object = try? JSONSerialization.jsonObject(with: Data(text.utf8)),
      let data = try? JSONSerialization.data(withJSONObject: object, options: .withoutEscapingSlashes)
    else { return nil }
    return String(decoding: data, as: UTF8.self)
  }

  /// Says what is wrong with a text of YAML, and where. The text itself is not shown, since it may hold secrets.
  private static func fault(in error: any Error, _ text: String) -> String {
    let hint =
      if text.contains(/(^|[^"'])\[[0-9A-Fa-f:.]+\]:[0-9]/) {
        "; an IPv6 address needs quotes, as in \"[::]:7946\""
      } else if text.contains("\t") {
        "; there is a tab, where YAML needs plain spaces"
      } else if text.contains("\u{A0}") {
        "; there is a no-break space, where YAML needs plain spaces"
      } else {
        ""
      }
    return switch error as? YamlError {
    case .scanner(_, let problem, let mark, _), .parser(_, let problem, let mark, _),
      .composer(_, let problem, let mark, _):
      "line \(mark.line): \(problem)\(hint)"
    case .duplicatedKeysInMapping(let keys, _): "\(keys.joined(separator: " and ")) appears more than once"
    default: "it cannot be parsed\(hint)"
    }
  }
}
#endif
