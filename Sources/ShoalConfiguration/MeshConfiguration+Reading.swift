#if Configuration
import ArgumentParser
public import Configuration
import Foundation
import Logging
public import Shoal
import ShoalOptions

extension MeshConfiguration {
  /// Reads the settings of a member under the names that `shoal agent` gives them, such as `seed` and `expected-size`.
  ///
  /// ```swift
  /// let reader = ConfigReader(provider: EnvironmentVariablesProvider().prefixKeys(with: "shoal"))
  /// let configuration = try MeshConfiguration(reading: reader)               // SHOAL_SEED, SHOAL_EXPECTED_SIZE
  /// ```
  /// A setting that is missing has the agent's default. Settings that only an agent has, such as `admin`, are ignored.
  /// The cluster's key comes from the file that `key-file` names, or else from `key`. If both are missing, the program
  /// must set the key before the member starts. An empty value counts as unset, even if a later provider has a value;
  /// the member logs a warning then. YAML's `null` and `~` are refused, as an agent refuses them.
  ///
  /// - Parameters:
  ///   - reader: the settings, from any providers.
  ///   - tags: the tags to look for where `tag` is a mapping, as in `tag: {role: db}`, since a reader cannot list them.
  ///     Default: `region`, `role`, `weight` and `zone`. In a list, as in `tag: [role=db]`, all tags are found.
  ///     Other tags in a mapping are ignored, and the member logs a warning when it starts.
  /// - Throws: `MeshError` that names the setting and its value. Keys are never shown.
  public init(reading reader: ConfigReader, tags: [String] = ["region", "role", "weight", "zone"]) throws(MeshError) {
    let options = AgentOption.declared(by: MemberOptions.self)
    do {
      let member = try MemberOptions.parse(options.flatMap { try $0.words(in: reader, tags: tags) })
      let key = reader.string(forKey: "key", isSecret: true).flatMap { $0.isEmpty ? nil : $0 }
      guard !member.insecure || key == nil else {
        throw MeshError(.invalidConfiguration, "insecure and key are mutually exclusive; drop one")
      }
      let keys = member.keyFile.map { .file($0) } ?? key.map { KeySource.text($0, from: "the setting \"key\"") }
      self = try member.configuration(keys: keys, logger: Logger(label: "shoal"))
      ignoredTags = reader.mappedTags.filter { self.tags[$0] == nil }
      hiddenSettings = options.map(\.name).filter(reader.isHidden)
    } catch {
      let message = (error as? MeshError)?.message ?? MemberOptions.message(for: error)
      // The messages are made for command lines, and name options as `--seed`. Here the dashes are removed.
      throw MeshError(
        (error as? MeshError)?.code ?? .invalidConfiguration,
        options.reduce(message) { $0.replacing("--\($1.name)", with: $1.name) })
    }
  }
}

/// The spellings of YAML's null. A reader returns them as texts, and does not tell whether they were quoted.
private let nulls: Set = ["null", "Null", "NULL", "~"]

extension AgentOption {
  /// Returns the option with its value from a reader, as words of a command line; none when the reader has no value.
  fileprivate func words(in reader: ConfigReader, tags: [String]) throws -> [String] {
    do {
      let key = ConfigKey([name])
      if let text = try reader.text(forKey: key) {
        return try text.isEmpty ? [] : values(in: text, isVariable: true).flatMap(words)
      }
      if let list = reader.list(forKey: key) {
        guard isRepeating else { throw Rule(text: "is a list, but takes one value") }
        guard !list.contains(where: nulls.contains) else { throw Rule(text: "has no value") }
        return try list.flatMap(words)
      }
      guard hasNames else { return [] }
      return try tags.flatMap { tag in
        try reader.text(forKey: ConfigKey([name, tag])).map { try words("\(tag)=\($0)") } ?? []
      }
    } catch let rule as Rule { throw MeshError(.invalidConfiguration, "\(name) \(rule.text)") }
  }
}

extension ConfigReader {
  /// A reader cannot list its keys, but the providers of files and of values in memory list theirs in their debug
  /// descriptions, as in `seed=10.0.0.5, tag.role=db`.
  private var providerDescriptions: [String] {
    func descriptions(in value: Any, depth: Int) -> [String] {
      if let provider = value as? any ConfigProvider & CustomDebugStringConvertible {
        return [provider.debugDescription]
      }
      return depth == 0
        ? [] : Mirror(reflecting: value).children.flatMap { descriptions(in: $0.value, depth: depth - 1) }
    }
    return descriptions(in: self, depth: 8)
  }

  /// Whether a setting is empty, although a later provider has a value for it.
  fileprivate func isHidden(_ name: String) -> Bool {
    guard (try? text(forKey: ConfigKey([name]))) == "" else { return false }
    return providerDescriptions.contains { text in
      text.matches(of: /([^=, ]+)=[^,\]]/).contains { $0.1.split(separator: ".").contains(name[...]) }
    }
  }

  /// The names in the mapping `tag`, sorted. Each name found in `providerDescriptions` is confirmed by reading it.
  fileprivate var mappedTags: [String] {
    let names = providerDescriptions.flatMap { $0.matches(of: /[ .]tag\.([^=]+)=/).map { String($0.1) } }
    return Set(names).filter { (try? text(forKey: ConfigKey(["tag", $0]))) != nil }.sorted()
  }

  /// The value under a key as a text, whatever type it has in its file; nil when there is none, or a list.
  ///
  /// - Throws: `AgentOption.Rule` for YAML's null.
  fileprivate func text(forKey key: ConfigKey) throws -> String? {
    let text: String? =
      string(forKey: key) ?? int(forKey: key).map { "\($0)" } ?? double(forKey: key).map { "\($0)" }
      ?? bool(forKey: key).map { "\($0)" }
    // An environment variable can also be read as a list, and its "null" is an ordinary word.
    if let text, nulls.contains(text), stringArray(forKey: key) == nil { throw AgentOption.Rule(text: "has no value") }
    return text?.trimmingCharacters(in: .whitespacesAndNewlines)
  }

  /// The list under a key, with its values as texts; nil when there is none.
  fileprivate func list(forKey key: ConfigKey) -> [String]? {
    stringArray(forKey: key) ?? intArray(forKey: key)?.map { "\($0)" } ?? doubleArray(forKey: key)?.map { "\($0)" }
  }
}
#endif
