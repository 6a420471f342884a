import Foundation
public import Logging
public import ShoalCore

/// A library's part of a member, which runs until the member stops. `ShoalCRDT` is built on it.
///
/// Unlike a `Component`, a plug-in can be added to a running member, and works in tasks, off the event loop. Each
/// requirement does nothing by default. The properties are read on any thread, also on the event loop. They must return
/// at once, and must not read `Mesh.health` or `Mesh.metrics`, which call them.
public protocol MeshPlugin: AnyObject, Sendable {
  /// Does the plug-in's work. The task is cancelled when the member stops. In a `TestCluster`, it runs in virtual time.
  func run() async
  /// Hands work over during a graceful leave, after the member's handlers have finished. The task is cancelled when half
  /// of the leave's remaining time is over.
  func prepareToLeave() async
  /// Refuses further writes, and waits for the outcomes of earlier ones. Called when all plug-ins have prepared to
  /// leave. The task is cancelled when half of the leave's remaining time is over.
  func finishWritesBeforeLeave() async
  /// The plug-in's problems. They are part of `Mesh.health`, and of `shoal status` at this member.
  var healthFindings: [ClusterHealth.Finding] { get }
  /// The plug-in's metrics. They are part of `Mesh.metrics`, with the plug-in's name in the label `plugin`.
  var reportedMetrics: [MeshMetric] { get }
  /// The members that should not be stopped now, each with the reason. `shoal safe` at this member refuses their
  /// restart. Other members do not know these risks.
  var restartRisks: [NodeID: String] { get }
}

extension MeshPlugin {
  public func run() async {}
  public func prepareToLeave() async {}
  public func finishWritesBeforeLeave() async {}
  public var healthFindings: [ClusterHealth.Finding] { [] }
  public var reportedMetrics: [MeshMetric] { [] }
  public var restartRisks: [NodeID: String] { [:] }
}

/// A component with a plug-in, by which it takes part in its member's health, metrics and leave.
public protocol PluginComponent: Component {
  /// Starts the plug-in. `Mesh.start` calls this before it returns.
  static func startPlugin(in mesh: Mesh)
}

/// What a member provides for the plug-in with one name.
public struct PluginContext: Sendable {
  fileprivate let name: String
  fileprivate let mesh: Mesh

  /// The member's logger, with the plug-in's name.
  public var logger: Logger {
    var logger = mesh.driver.logger
    logger[metadataKey: "plugin"] = "\(name)"
    return logger
  }

  /// A name for the plug-in's requests and its topic. Members without the plug-in answer the requests with `.noHandler`
  /// and log nothing, and topic filters do not match the topic.
  public var messageName: String { Topic.pluginPrefix + name }
  /// The member's `messaging.messageLimit`.
  public var messageLimit: Int { mesh.driver.configuration.messaging.messageLimit }

  /// The plug-in's file, `STATE+plugin.NAME`; nil if the member has no state file.
  public var file: PluginFile? {
    let name = name.addingPercentEncoding(withAllowedCharacters: .alphanumerics.union(.init(charactersIn: "-_."))) ?? ""
    return mesh.driver.configuration.stateFile.map {
      PluginFile(path: "\(mesh.driver.runtime.disk.target(of: $0))+plugin.\(name)", mesh: mesh)
    }
  }

  /// Returns the member's plug-in with this name. The first call creates it with `make`, and starts it.
  ///
  /// - Parameter make: may start other plug-ins, such as a CRDT, but not this one.
  public func plugin(orStart make: () -> any MeshPlugin) -> any MeshPlugin {
    mesh.plugins.plugin(named: name, of: mesh, orStart: make)
  }
}

/// The file in which a plug-in keeps its state. In a `TestCluster`, it is on the member's disk in memory.
public struct PluginFile: Sendable {
  /// Where the file is.
  public let path: String
  fileprivate let mesh: Mesh

  /// Reads the file, and blocks meanwhile. Returns nil if it does not exist.
  public func read() throws(MeshError) -> [UInt8]? {
    do { return try mesh.driver.runtime.disk.read(path, limit: .max) } catch { throw failure(error) }
  }

  /// Replaces the file atomically, and returns when the new content is safe from a crash.
  ///
  /// - Parameter content: called when the earlier writes have ended, so the last write has the latest state.
  /// - Throws: `MeshError` with code `.diskFailed`, also if the disk has not answered for 10 s, or `.stopped`.
  public func write(_ content: @escaping @Sendable () throws -> [UInt8]) async throws(MeshError) {
    let runtime = mesh.driver.runtime
    do {
      try await runtime.attempt(within: .seconds(10)) {
        try await mesh.plugins.onDiskThread(of: mesh) { try runtime.disk.replace(path, with: content()) }
      }
    } catch {
      guard mesh.phase != .stopped else {
        throw MeshError(.stopped, "the member has stopped before \(path) was written")
      }
      throw error is CancellationError
        ? MeshError(.cancelled, "the task that wrote \(path) was cancelled") : failure(error)
    }
  }

  private func failure(_ error: any Error) -> MeshError {
    guard let error = error as? DiskFailure else {
      return MeshError(.diskFailed, "\(path) cannot be written: \(error)")
    }
    return MeshError(error, of: path)
  }
}

extension Mesh {
  /// Returns what this member provides for a plug-in; see `MeshPlugin`.
  ///
  /// - Parameter name: equal on all members; up to 200 bytes without control characters.
  public func pluginContext(named name: String) -> PluginContext { PluginContext(name: name, mesh: self) }
}
