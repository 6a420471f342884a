import Logging
import NIOCore
import ShoalCore

/// Writes versions of a member's state to disk in order, off the event loop.
///
/// A failed write is repeated, merged with any later version. Work that depends on the write waits until it succeeds. A
/// disk that has not answered for 2 s counts as failed. Everything except the writing itself runs on the event loop.
final class StateWriter<Content: Sendable>: @unchecked Sendable {
  private unowned let owner: any StateWriterDelegate
  private let eventLoop: any EventLoop
  private let logger: Logger
  private let meters: CallMeters
  /// A text for the log: what the member cannot do while the disk fails.
  private let consequence: String
  private let save: @Sendable (Content) throws -> Void
  private let combine: (_ earlier: Content, _ later: Content) -> Content
  private let written: (UInt64) -> Void
  private let release: @Sendable () -> Void
  private let close: (@Sendable () -> Void)?
  private var waiting: (version: UInt64, content: Content)?
  /// The start of the current write; nil when there is none.
  private var writingSince: NIODeadline?
  private var isWatched = false
  private var hasFailed = false
  private var isRetryScheduled = false
  private var isStopped = false
  private let released: EventLoopPromise<Void>
  /// Longest time for a write. After it, the disk counts as failed.
  private static var patience: TimeAmount { .seconds(2) }
  /// A thread for this writer alone, because votes for a coordinator wait for the disk, and other work must not delay
  /// them.
  private let thread: any DiskThread

  /// - Parameters:
  ///   - consequence: what the member does not do while the disk fails, for its log.
  ///   - close: completes the file after the last write. Runs off the event loop.
  ///   - save: writes a state, and returns when it is safe from a crash. Runs off the event loop.
  ///   - combine: merges an unwritten state with a later one; by default the later one replaces it.
  ///   - written: called with each version that has been written.
  ///   - release: releases the file for other processes.
  init(
    owner: any StateWriterDelegate, consequence: String, close: (@Sendable () -> Void)? = nil,
    save: @escaping @Sendable (Content) throws -> Void,
    combine: @escaping (_ earlier: Content, _ later: Content) -> Content = { $1 }, written: @escaping (UInt64) -> Void,
    release: @escaping @Sendable () -> Void = {}
  ) {
    self.owner = owner
    self.consequence = consequence
    self.save = save
    self.combine = combine
    self.written = written
    self.release = release
    self.close = close
    (eventLoop, logger) = (owner.reporter.eventLoop, owner.reporter.logger)
    meters = owner.reporter.meters
    meters.enable(.diskSync)
    released = eventLoop.makePromise()
    thread = owner.reporter.runtime.disk.makeThread()
  }

  func write(_ content: Content, version: UInt64) {
    waiting = (version, waiting.map { combine($0.content, content) } ?? content)
    writeNext()
  }

  /// Stops after the current write, and then releases the file. The future does not wait longer than 2 s for a disk
  /// that hangs, and 10 s for `close`.
  func stop() -> EventLoopFuture<Void> {
    if !isStopped {
      isStopped = true
      if writingSince == nil {
        end()
      } else {
        eventLoop.assumeIsolated().scheduleTask(in: Self.patience) { [self] in if writingSince != nil { giveUp() } }
      }
    }
    return released.futureResult
  }

  private func end() {
    release()
    guard let close else { return thread.stop { [released] in released.succeed() } }
    let limit = eventLoop.scheduleTask(in: Self.patience * 5) { [self] in giveUp() }
    thread.run(on: eventLoop) { close() }.whenComplete { [thread, released] _ in
      limit.cancel()
      thread.stop { released.succeed() }
    }
  }

  /// Ends the wait for a disk that hangs.
  private func giveUp() {
    if close != nil { logger.warning("the disk has not completed the store file; keep its -wal file beside it") }
    released.succeed()
  }

  private func writeNext() {
    guard writingSince == nil, !isStopped, !isRetryScheduled, let (version, content) = waiting else { return }
    waiting = nil
    writingSince = eventLoop.now
    watch()
    let start = meters.now
    let writing = thread.run(on: eventLoop) { [save] in try save(content) }
    writing.assumeIsolated().whenComplete { [self] result in
      writingSince = nil
      meters.note(.diskSync, since: start, failure: (try? result.get()) == nil ? .failed : nil)
      guard !isStopped else { return end() }
      switch result {
      case .success:
        if hasFailed { owner.reporter.logger.notice("the state file is writable again") }
        note(failure: nil)
        written(version)
        writeNext()
      case .failure(let error): failed(error, (version, content))
      }
    }
  }

  /// Checks after 2 s whether a write has ended. Only one check is scheduled at a time, because a busy member writes
  /// all the time.
  private func watch() {
    guard !isWatched, let writingSince else { return }
    isWatched = true
    eventLoop.assumeIsolated().scheduleTask(deadline: writingSince + Self.patience) { [self] in
      isWatched = false
      guard !isStopped, let since = self.writingSince else { return }
      guard eventLoop.now >= since + Self.patience else { return watch() }
      fail(because: "the disk has not responded for \(Self.patience.nanoseconds / 1_000_000_000) s")
    }
  }

  private func fail(because reason: String) {
    if !hasFailed { owner.reporter.logger.error("\(consequence)", metadata: ["error": "\(reason)"]) }
    note(failure: reason)
  }

  private func note(failure: String?) {
    guard hasFailed != (failure != nil) else { return }
    hasFailed = failure != nil
    owner.noteStateFailure(failure, of: consequence)
  }

  private func failed(_ error: any Error, _ state: (version: UInt64, content: Content)) {
    fail(because: "\(error)")
    waiting = waiting.map { ($0.version, combine(state.content, $0.content)) } ?? state
    isRetryScheduled = true
    eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { [self] in
      isRetryScheduled = false
      writeNext()
    }
  }
}
