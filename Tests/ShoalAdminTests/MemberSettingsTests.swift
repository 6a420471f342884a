import Programs
import Configuration
import Foundation
import Logging
import Shoal
import ShoalConfiguration
import Synchronization
import ShoalTesting
import Testing

/// Settings of a member in another program, by the names that an agent's settings have.
@Suite(.timeLimit(.minutes(20))) struct MemberSettingsTests {
  // docs: begin
  func settings(from environment: EnvironmentVariablesProvider) async throws -> MeshConfiguration {
    let file = try await FileProvider<YAMLSnapshot>(  // the path is in SHOAL_FILE_PATH
      config: ConfigReader(provider: environment).scoped(to: "shoal"))
    let variables = environment.prefixKeys(with: "shoal")  // SHOAL_SEED, SHOAL_KEY and so on
    return try MeshConfiguration(reading: ConfigReader(providers: [variables, file]))
  }
  // docs: end

  @Test("a member takes the variables of an agent, and what they leave to its file")
  func start() async throws {
    try await withFolder { folder in
      let file = folder + "/agent.yaml"
      try Data("bind: 127.0.0.1:0\npreset: local\ncluster: none\nadmin: nowhere\n".utf8)
        .write(to: URL(fileURLWithPath: file))
      let configuration = try await settings(
        from: EnvironmentVariablesProvider(environmentVariables: [
          "SHOAL_FILE_PATH": file, "SHOAL_NAME": "orders-1", "SHOAL_CLUSTER": " orders ",
          "SHOAL_KEY": try ClusterKey.generate().base64, "SHOAL_TAG": "role=web, hosts=a,b",
          "SHOAL_FOUND_ALONE_AFTER": "5", "SHOAL_SEED": "", "SHOAL_ADVERTISE": " ",
        ]))
      #expect(configuration.membership.foundsAloneAfter == .seconds(5))
      #expect(configuration.name == "orders-1" && configuration.clusterID == "orders")
      #expect(configuration.tags == ["role": "web", "hosts": "a,b"])
      try configuration.validate()
    }
  }

  private func read<Snapshot: FileConfigSnapshot>(
    _ text: String, as type: Snapshot.Type, tags: [String]? = nil
  ) async throws -> MeshConfiguration {
    try await withFolder { folder in
      let path = folder + "/settings"
      try Data(text.utf8).write(to: URL(fileURLWithPath: path))
      let place = InMemoryProvider(values: ["filePath": ConfigValue(.string(path), isSecret: false)])
      let reader = ConfigReader(provider: try await FileProvider<Snapshot>(config: ConfigReader(provider: place)))
      return try tags.map { try MeshConfiguration(reading: reader, tags: $0) } ?? MeshConfiguration(reading: reader)
    }
  }

  @Test("a file for agents, of YAML or JSON, gives a member what it gives an agent")
  func files() async throws {
    let yaml = """
      name: 007
      bind: "[::1]:7946"
      seed: [10.0.0.6:7946, "exec:list a:1,b:2"]
      tag:
        role: db
        zone: eu1
      not-eligible: true
      insecure: yes
      expected-size: 3
      lease: 2.5
      copies: 2
      store-limit: 64
      log-level: debug
      """
    let json = """
      {"name": "007", "bind": "[::1]:7946", "seed": ["10.0.0.6:7946", "exec:list a:1,b:2"],
       "tag": {"role": "db", "zone": "eu1"}, "not-eligible": true, "insecure": true, "expected-size": 3, "lease": 2.5,
       "copies": 2, "store-limit": 64, "log-level": "debug"}
      """
    for settings in [try await read(yaml, as: YAMLSnapshot.self), try await read(json, as: JSONSnapshot.self)] {
      #expect(settings.name == "007" && settings.bind == "[::1]:7946" && settings.insecure)
      #expect(settings.seeds == ["10.0.0.6:7946", "exec:list a:1,b:2"])
      #expect(settings.tags == ["role": "db", "zone": "eu1"])
      #expect(!settings.coordination.isEligible && settings.coordination.quorum == .expectedSize(3))
      #expect(settings.coordination.leaseTime == .seconds(2.5))
      #expect(settings.placement?.copies == 2 && settings.placement?.storeMemoryLimit == 64 << 20)
    }
    #expect(try await read("tag: {rack: 7}", as: YAMLSnapshot.self, tags: ["rack"]).tags == ["rack": "7"])
    #expect(try await read("tag: [rack=7, 'hosts=a,b']", as: YAMLSnapshot.self).tags == ["rack": "7", "hosts": "a,b"])
  }

  @Test("a member warns of the tags in a mapping that it ignores")
  func ignoredTags() async throws {
    let yaml = "tag: {role: db, rack: 7, disk.kind: ssd}\nseed: ['exec:list tag.other=1']"
    #expect(try await read(yaml, as: YAMLSnapshot.self).ignoredTags == ["disk.kind", "rack"])
    #expect(try await read(yaml, as: YAMLSnapshot.self, tags: ["rack", "role", "disk.kind"]).ignoredTags == [])
    let ignored = try await read(#"{"tag": {"rack": 7}}"#, as: JSONSnapshot.self).ignoredTags
    try await TestCluster.run(members: 1, configure: { $0.ignoredTags = ignored }) { cluster in
      #expect(
        cluster.timeline.contains {
          $0.contains("warning: tags in the settings are ignored") && $0.hasSuffix("tags=rack")
        })
    }
  }

  @Test("a member warns of settings in its file that empty variables hide")
  func hiddenSettings() async throws {
    let hidden = try await withFolder { folder in
      let file = folder + "/agent.yaml"
      try Data("seed: [10.0.0.5]\ncluster: orders\nadvertise: ''\npreset: wan\n".utf8).write(
        to: URL(fileURLWithPath: file))
      return try await settings(
        from: EnvironmentVariablesProvider(environmentVariables: [
          "SHOAL_FILE_PATH": file, "SHOAL_SEED": "", "SHOAL_CLUSTER": " ", "SHOAL_NAME": "", "SHOAL_PRESET": "lan",
        ])
      ).hiddenSettings
    }
    try await TestCluster.run(members: 1, configure: { $0.hiddenSettings = hidden }) { cluster in
      #expect(cluster.timeline.contains { $0.contains("empty variables hide") && $0.contains("seed, cluster") })
    }
    #expect(hidden == ["seed", "cluster"])
  }

  @Test("YAML's null is no value", arguments: ["name: null", "name: ~", "tag: {role: null}", "voter: [a, ~]"])
  func null(text: String) async throws {
    let error = await #expect(throws: MeshError.self) { try await read(text, as: YAMLSnapshot.self) }
    #expect(error?.message.contains("has no value") == true)
  }

  @Test("in a variable, null is an ordinary word")
  func nullVariable() throws {
    let provider = EnvironmentVariablesProvider(environmentVariables: ["NAME": "null"])
    #expect(try MeshConfiguration(reading: ConfigReader(provider: provider)).name == "null")
  }

  @Test("without any setting, a member has the defaults of an agent, and may get its key later")
  func defaults() throws {
    let settings = try MeshConfiguration(reading: ConfigReader(provider: InMemoryProvider(values: [:])))
    let standard = MeshConfiguration(name: ProcessInfo.processInfo.hostName, key: nil)
    #expect(settings.name == standard.name && settings.clusterID == standard.clusterID)
    #expect(settings.bind == standard.bind)
    #expect(settings.key == nil && settings.seeds == [] && settings.placement == nil)
    #expect(settings.detection.toleratedPause == standard.detection.toleratedPause)
  }

  @Test(
    "an error names the setting and its value",
    arguments: [
      (["copies": "many"], ["copies", "many"]), (["role": "boss"], ["role", "boss", "observer"]),
      (["insecure": "perhaps"], ["insecure", "perhaps"]), (["lease": "900", "voter": "a"], ["lease is 900"]),
      (["expected-size": "99"], ["expected-size is 99"]), (["tag": "a"], ["tag", "'a'"]),
      (["store-limit": "1"], ["store-limit", "copies"]), (["key-file": "/nonexistent/a.key"], ["/nonexistent/a.key"]),
      (["insecure": "true", "key": "x"], ["insecure and key"]),
    ])
  func mistakes(values: [String: String], mentions: [String]) throws {
    let pairs = values.map { (AbsoluteConfigKey([$0]), ConfigValue(.string($1), isSecret: false)) }
    let provider = InMemoryProvider(values: Dictionary(uniqueKeysWithValues: pairs))
    let error = #expect(throws: MeshError.self) { try MeshConfiguration(reading: ConfigReader(provider: provider)) }
    let message = try #require(error?.message)
    #expect(mentions.allSatisfy(message.contains), "\(message)")
    // A file has no options with dashes.
    #expect(!values.keys.contains { message.contains("--\($0)") }, "\(message)")
  }

  /// Keeps what a reader would write to a log.
  private final class AccessLog: AccessReporter {
    let lines = Mutex<[String]>([])

    func report(_ event: AccessEvent) { lines.withLock { $0.append("\(event)") } }
  }

  @Test("a key is neither in an error nor in the log of a reader")
  func secrets() throws {
    let log = AccessLog()
    let provider = EnvironmentVariablesProvider(environmentVariables: ["KEY": "c2VjcmV0", "CLUSTER": "orders"])
    let reader = ConfigReader(provider: provider, accessReporter: log)
    let error = #expect(throws: MeshError.self) { try MeshConfiguration(reading: reader) }
    #expect(error?.message.contains("key") == true && error?.message.contains("c2VjcmV0") == false)
    let lines = log.lines.withLock { $0.joined(separator: "\n") }
    #expect(lines.contains("orders") && !lines.contains("c2VjcmV0"))
  }
}
