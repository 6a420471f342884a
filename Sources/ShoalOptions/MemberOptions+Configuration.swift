#if Configuration
import Foundation
package import Logging
package import Shoal
import ShoalCompression

#if Disk
import ShoalDisk
#endif

extension MemberOptions {
  package var tagValues: [String: String] { Dictionary(tags.map { ($0.name, $0.value) }, uniquingKeysWith: { $1 }) }

  /// The member's name. Without `--name` the state file gives it, since the host's name may change, or differ at boot.
  /// A worker without data takes the host's name, since its state file may come from a machine image.
  package var memberName: String {
    let stateFile = role == .worker && copies == nil ? nil : coordination.stateFile
    return name ?? identityConfiguration?.certifiedName ?? stateFile.flatMap {
      StateFile.name(in: $0, cluster: cluster)
    }
      ?? ProcessInfo.processInfo.hostName
  }

  /// `--bind` with its port.
  package var bindAddress: String { Self.address(bind, defaultPort: HostPort.usualPort) }

  /// Adds a port to a host alone. Other texts stay as they are, so that the configuration reports invalid ones.
  private static func address(_ text: String, defaultPort: UInt16) -> String {
    guard (try? HostPort(text, setting: "")) == nil else { return text }
    return (try? HostPort(text, setting: "", defaultPort: defaultPort))?.description ?? text
  }

  private var identityConfiguration: IdentityConfiguration? {
    guard let identity, let caFile else { return nil }
    var configuration = IdentityConfiguration(identityFile: identity, caFile: caFile)
    configuration.isRequired = identities != .accept
    return configuration
  }

  /// Returns the settings of a member with these options.
  ///
  /// - Parameters:
  ///   - source: the place of the cluster's keys; nil for none.
  ///   - logger: the member's logger.
  package func configuration(keys source: KeySource?, logger: Logger) throws(MeshError) -> MeshConfiguration {
    let stateFile = coordination.stateFile
    let keys = try source?.currentKeys(beside: stateFile, logger: logger) ?? []
    var configuration = MeshConfiguration(
      name: memberName, clusterID: cluster, key: keys.first, bind: bindAddress, seeds: seeds,
      preset: preset.preset)
    configuration.insecure = insecure
    configuration.identity = identityConfiguration
    configuration.seedHeaders = Dictionary(seedHeaders.map { ($0.name, $0.value) }, uniquingKeysWith: { $1 })
    configuration.registerCommand = registerCommand
    if let seedCommandTimeout { configuration.seedCommandTimeout = .seconds(seedCommandTimeout) }
    configuration.acceptedKeys = Array(keys.dropFirst())
    if let source { configuration.persistKeys = { try source.store($0, beside: stateFile, logger: logger) } }
    // Port 0 stands for the bound port.
    configuration.advertise = advertise.map { Self.address($0, defaultPort: 0) }
    configuration.transport = transport.transport
    (configuration.role, configuration.coordination.role) = (role.role, role.quorumRole)
    configuration.membership.joinsOnly = joinOnly
    configuration.tags = tagValues
    if let metadataFile { configuration.metadata = try MetadataFile.read(metadataFile) }
    configuration.membership.foundsAloneAfter = foundAloneAfter.map { .seconds($0) }
    if let foundingPatience { configuration.membership.foundingPatience = .seconds(foundingPatience) }
    if let toleratedFreeze { configuration.detection.toleratedFreeze = .seconds(toleratedFreeze) }
    // A pause of the process is tolerated at least as long as a freeze of the machine.
    configuration.detection.toleratedPause = max(
      toleratedPause.map { .seconds($0) } ?? configuration.detection.toleratedPause,
      configuration.detection.toleratedFreeze)
    if let crossRegionTimeout { configuration.detection.crossRegionTimeout = .seconds(crossRegionTimeout) }
    if suspicion == .phi { configuration.detection.suspicionPolicy = PhiAccrualPolicy() }
    configuration.panicThreshold = (panicThreshold ?? 0) / 100
    if let poolHold { configuration.poolHoldTime = .seconds(poolHold) }
    if compress { configuration.compression = .zlib }
    coordination.apply(to: &configuration)
    configuration.coordination.isEligible = !notEligible
    if let copies {
      var placement = PlacementConfiguration()
      placement.copies = copies
      placement.partitions = partitions ?? placement.partitions
      placement.storeMemoryLimit = storeLimit.map { Int($0 * 1_048_576) }
      if let lostPartitionWait {
        placement.lostPartitionWait = lostPartitionWait.isFinite ? .seconds(lostPartitionWait) : nil
      }
      placement.home = sharedHome?.home
      placement.storeHomes = Dictionary(storeHomes.map { ($0.store, $0.home) }, uniquingKeysWith: { $1 })
      configuration.placement = placement
    }
    if let storeFile {
      #if Disk
      configuration.entryStorage = SQLiteStorage(path: storeFile)
      #else
      throw MeshError(
        .invalidConfiguration,
        "--store-file is \(storeFile), but this program was built without the package trait Disk; add it in Package.swift"
      )
      #endif
    }
    configuration.logger = logger
    return configuration
  }
}
#endif
