#if Tools
import ArgumentParser
import Foundation
import ShoalAdmin
import ShoalOptions

/// The options of `shoal agent` from three places: a file, the environment, and the command line. A later place
/// overrides an earlier one, option by option.
///
/// An option has one name everywhere: `--expected-size 3`, `SHOAL_EXPECTED_SIZE=3`, and `expected-size: 3` in the file.
struct AgentSettings {
  /// All settings, with those from the command line last.
  let all: [CommandLineOptionValue]
  /// The path of the configuration file; nil without one.
  let file: String?
  /// Warnings about the settings, for people.
  let warnings: [String]

  /// All settings as the words of one command line.
  var words: [String] { all.flatMap(\.words) }

  /// Reads the settings from the file, the environment and the command line.
  ///
  /// - Parameter typed: the arguments after `shoal agent`, as typed.
  /// - Throws: `CommandFailure` that names the file, the key and the rule.
  init(_ typed: [String], environment: [String: String] = ProcessInfo.processInfo.environment) throws {
    let typed = Self.settings(typed: typed)
    let given = Set(typed.map(\.name))
    let variables = try Self.settings(in: environment).filter { !given.contains($0.name) }
    file = (typed + variables).last { $0.name == "config" }?.values.last
    let inFile = try file.map { try Self.settings(inFile: $0) } ?? []
    let overridden = given.union(variables.map(\.name))
    let chosen = inFile.filter { !overridden.contains($0.name) } + variables + typed
    all = (given.contains("dev") ? Self.development(besides: Set(chosen.map(\.name))) : []) + chosen
    warnings = EnvironmentVariables(environment).warnings + inFile.compactMap(\.warning)
    guard let file else { return }
    do { _ = try AgentCommand.parse(words) } catch {
      // Mistakes on the command line are left to its parser, which reports them.
      guard AgentCommand.exitCode(for: error) != .success, (try? AgentCommand.parse(inFile.flatMap(\.words))) == nil
      else {
        return
      }
      let faults = inFile.compactMap(\.fault)
      throw Self.failure(of: file, faults.isEmpty ? [AgentCommand.message(for: error)] : faults)
    }
  }

  /// The settings of `--dev`, which all others override.
  private static func development(besides names: Set<String>) -> [CommandLineOptionValue] {
    let settings = [("name", "dev"), ("bind", "127.0.0.1:0"), ("copies", "1"), ("store-limit", "256")]
    return (settings + (names.contains("voter") ? [] : [("expected-size", "1")])).filter { !names.contains($0.0) }.map {
      CommandLineOptionValue(name: $0, words: ["--\($0)=\($1)"], source: "--dev")
    }
  }

  func has(from file: String) -> Bool { all.contains { $0.source == file } }

  /// The names of all options whose values differ between these settings and `other`.
  func changes(from other: AgentSettings) -> [String] {
    func words(_ settings: AgentSettings) -> [String: [String]] {
      Dictionary(settings.all.map { ($0.name, $0.words) }, uniquingKeysWith: +)
    }
    let (new, old) = (words(self), words(other))
    return Set(new.keys).union(old.keys).filter { new[$0] != old[$0] }.sorted()
  }

  /// - Throws: `CommandFailure` that names the file and all mistakes, each on a line.
  private static func settings(inFile path: String) throws -> [CommandLineOptionValue] {
    let file: SettingsFile
    do { file = try SettingsFile(path: path, options: AgentOption.all) } catch let failure as SettingsFile.Failure {
      throw CommandFailure(failure.description, status: failure.mayPass ? .failure : .wrongUse)
    }
    let settings = file.settings.map { CommandLineOptionValue(name: $0.name, words: $0.words, source: path) }
    guard file.faults.isEmpty else { throw failure(of: path, file.faults + settings.compactMap(\.fault)) }
    return settings
  }

  private static func failure(of file: String, _ faults: [String]) -> CommandFailure {
    CommandFailure(faults.map { "\(file): \($0)" }.joined(separator: "\n"), status: .wrongUse)
  }

  /// Splits a command line into options with their values. Other words stay as they are, for the parser to judge.
  private static func settings(typed words: [String]) -> [CommandLineOptionValue] {
    var settings: [CommandLineOptionValue] = []
    var rest = words[...]
    while let word = rest.popFirst() {
      let parts = word.dropFirst(2).split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      guard word.hasPrefix("--"), let option = parts.first.flatMap({ AgentOption.named(String($0)) }), !option.isFlag
      else {
        settings.append(CommandLineOptionValue(name: parts.first.map(String.init) ?? "", words: [word], source: word))
        continue
      }
      guard let value = parts.count > 1 ? String(parts[1]) : rest.first.flatMap({ $0.hasPrefix("-") ? nil : $0 }) else {
        settings.append(CommandLineOptionValue(name: "", words: [word], source: word))
        continue
      }
      if parts.count == 1 { rest.removeFirst() }
      // Each tag has an option of its own, so its value may have commas.
      let values = option.hasNames ? [value] : option.values(in: value)
      settings.append(
        CommandLineOptionValue(
          name: option.name, words: (values.isEmpty ? [value] : values).map { "--\(option.name)=\($0)" },
          source: "--\(option.name)"))
    }
    return settings
  }

  /// Reads the variables of known options. Other variables with this prefix may come from an orchestrator.
  private static func settings(in environment: [String: String]) throws -> [CommandLineOptionValue] {
    let variables = EnvironmentVariables(environment)
    return try AgentOption.all.compactMap { option in
      guard let value = try variables.value(option.variable) else { return nil }
      do {
        let words = try option.values(in: value, isVariable: true).flatMap(option.words)
        // A value of commas alone counts as unset. Templates write such a value when they have nothing to fill in.
        return words.isEmpty && !option.isFlag
          ? nil : CommandLineOptionValue(name: option.name, words: words, source: option.variable)
      } catch let rule as AgentOption.Rule {
        throw CommandFailure("The variable \(option.variable) \(rule.text).", status: .wrongUse)
      }
    }
  }
}

extension CommandLineOptionValue {
  /// What is wrong with the setting's value by itself; nil when nothing is.
  var fault: String? {
    do { _ = try AgentCommand.parse(words) } catch {
      let message = AgentCommand.message(for: error)
      if message.contains("invalid for '--\(name)") { return message }
    }
    return nil
  }

  /// A warning if the value names a shell variable, since variables are not replaced in files; nil otherwise.
  fileprivate var warning: String? {
    guard let value = values.first(where: { $0.contains(/\$\{?[A-Za-z_]/) }), !value.hasPrefix("exec:"),
      !name.hasSuffix("-command")
    else {
      return nil
    }
    return
      "\(name) in \(source) is \"\(value)\": variables are not replaced in files; set SHOAL_\(name.uppercased().replacing("-", with: "_")) instead"
  }
}
#endif
