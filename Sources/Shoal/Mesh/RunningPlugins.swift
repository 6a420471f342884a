import NIOCore
import ShoalCore
import Synchronization

/// The plug-ins of one member, with their tasks and the thread that writes their files.
final class RunningPlugins: FeatureLayer {
  private let clock: MeshClock
  private let running = Mutex<[String: (plugin: any MeshPlugin, task: Task<Void, Never>)]>([:])
  /// A copy of `running` for readers. The event loop is one, and must not wait while a new plug-in reads its file.
  private let started = Mutex<[String: any MeshPlugin]>([:])
  /// The thread, and the number of writes that use it. It ends with the last write.
  private let disk = Mutex<(thread: (any DiskThread)?, writes: Int)>((nil, 0))

  init(clock: MeshClock) { self.clock = clock }

  private var all: [(name: String, plugin: any MeshPlugin)] {
    started.withLock { $0.map { ($0.key, $0.value) } }.sorted { $0.0 < $1.0 }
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
    running.withLock { running in
      if let known = running[name] { return known.plugin }
      let plugin = make()
      let task = mesh.driver.runtime.detachedTask {
        await withDiscardingTaskGroup { group in
          group.addTask { await plugin.run() }
          _ = await mesh.waitUntilStopped()
          group.cancelAll()
        }
        self.running.withLock { running in
          running[name] = nil
          self.started.withLock { $0[name] = nil }
        }
      }
      running[name] = (plugin, task)
      started.withLock { $0[name] = plugin }
      return plugin
    }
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
    await clock.limit(to: phase == .finishPlugins ? limit : limit / 2) {
      await withDiscardingTaskGroup { group in
        for plugin in plugins {
          group.addTask {
            phase == .finishPlugins ? await plugin.prepareToLeave() : await plugin.finishWritesBeforeLeave()
          }
        }
      }
    }
  }

  /// Cancels the plug-ins of a member that has stopped, and waits up to 2 s for their end.
  func cancel(on runtime: any NodeRuntime) async {
    let tasks = running.withLock { $0.valuesInOrder.map(\.task) }
    guard !tasks.isEmpty else { return }
    for task in tasks { task.cancel() }
    try? await runtime.attempt(within: .seconds(2)) { for task in tasks { await task.value } }
  }
}
