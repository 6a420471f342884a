import Foundation
import NIOCore
import ShoalCore
import Synchronization

/// The plug-ins of one member, with their tasks and the thread that writes their files.
final class RunningPlugins: FeatureLayer {
  private let clock: MeshClock
  private let running = Mutex<[String: (plugin: any MeshPlugin, task: Task<Void, Never>)]>([:])
  /// Held while a plug-in is made, which may read its file or start another plug-in. Readers do not wait for that.
  private let making = NSRecursiveLock()
  /// The thread, and the number of writes that use it. It ends with the last write.
  private let disk = Mutex<(thread: (any DiskThread)?, writes: Int)>((nil, 0))

  init(clock: MeshClock) { self.clock = clock }

  private var all: [(name: String, plugin: any MeshPlugin)] {
    running.withLock { $0.map { ($0.key, $0.value.plugin) } }.sorted { $0.0 < $1.0 }
  }

  func report(to health: inout ClusterHealthInputs) { health.layers.findings += all.flatMap(\.plugin.healthFindings) }

  var metrics: [MeshMetric] {
    all.flatMap { name, plugin in
      plugin.reportedMetrics.map {
        let labels = $0.labels.merging(["plugin": name]) { $1 }
        return MeshMetric(name: $0.name, kind: $0.kind, help: $0.help, labels: labels, value: $0.value)
      }
    }
  }

  var restartRisks: [NodeID: String] {
    all.reduce(into: [:]) { risks, entry in risks.merge(entry.plugin.restartRisks) { first, _ in first } }
  }

  func plugin(named name: String, of mesh: Mesh, orStart make: () -> any MeshPlugin) -> any MeshPlugin {
    if let known = running.withLock({ $0[name] }) { return known.plugin }
    making.lock()
    defer { making.unlock() }
    if let known = running.withLock({ $0[name] }) { return known.plugin }
    let plugin = make()
    running.withLock { running in
      let task = mesh.driver.runtime.detachedTask {
        await withDiscardingTaskGroup { group in
          group.addTask { await plugin.run() }
          _ = await mesh.waitUntilStopped()
          group.cancelAll()
        }
        _ = self.running.withLock { $0.removeValue(forKey: name) }
      }
      running[name] = (plugin, task)
    }
    return plugin
  }

  func onDiskThread(of mesh: Mesh, _ write: @escaping @Sendable () throws -> Void) async throws {
    guard mesh.phase != .stopped else { throw CancellationError() }
    let thread = disk.withLock { disk in
      let thread = disk.thread ?? mesh.driver.runtime.disk.makeThread()
      disk = (thread, disk.writes + 1)
      return thread
    }
    defer {
      disk.withLock { disk in
        disk.writes -= 1
        if disk.writes == 0 { disk.thread.take()?.stop {} }
      }
    }
    try await thread.run(on: mesh.driver.eventLoop) {
      // After the stop, another process may use the file.
      guard mesh.phase != .stopped else { throw CancellationError() }
      try write()
    }.get()
  }

  func leave(_ phase: LeavePhase, within limit: Duration) async {
    guard [.finishPlugins, .finishWrites].contains(phase), case let plugins = all.map(\.plugin), !plugins.isEmpty else {
      return
    }
    // A plug-in that ignores its cancellation is left behind.
    _ = try? await clock.runtime.attempt(within: phase == .finishPlugins ? limit : limit / 2) {
      await withDiscardingTaskGroup { group in
        for plugin in plugins {
          group.addTask {
            phase == .finishPlugins ? await plugin.prepareToLeave() : await plugin.finishWritesBeforeLeave()
          }
        }
      }
    }
  }

  /// Cancels the plug-ins of a member that has stopped, and returns their tasks.
  func cancel() -> [Task<Void, Never>] {
    let tasks = running.withLock { $0.valuesInOrder.map(\.task) }
    for task in tasks { task.cancel() }
    return tasks
  }
}
