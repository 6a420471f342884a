package import Foundation
import Synchronization

#if canImport(Glibc)
import Glibc
#elseif canImport(Darwin)
import Darwin
#endif

/// A program that runs beside this one, in a process group of its own.
///
/// It replaces Foundation's `Process`. On Linux, that type reads past the end of a buffer when this process has about
/// 1,350 open descriptors, and sometimes crashes (github.com/swiftlang/swift-corelibs-foundation/pull/5472). Members
/// open many descriptors.
package final class StartedProgram: Sendable {
  package let processID: Int32
  private let ending = Mutex<Ending?>(nil)

  /// What a program reads from, or writes to.
  package enum Stream: Sendable {
    /// Nothing is read; what is written is lost.
    case null
    /// This process's own stream.
    case inherited
    /// This file descriptor of the present process, where it also stays open.
    case descriptor(Int32)

    package static func handle(_ handle: FileHandle) -> Self { .descriptor(handle.fileDescriptor) }
  }

  package enum Ending: Equatable, Sendable, CustomStringConvertible {
    /// The program has exited with this status.
    case status(Int32)
    case signal(Int32)
    /// The operating system has not kept the program's status, as happens when SIGCHLD is ignored.
    case unknown

    package static let success = status(0)

    package var description: String {
      switch self {
      case .status(let status): "status \(status)"
      case .signal(let signal): "signal \(signal)"
      case .unknown: "an unknown status"
      }
    }
  }

  package struct Refusal: Error, CustomStringConvertible {
    package let description: String
  }

  /// Held while a pipe is made and while a program starts. Otherwise a program could inherit an end of another
  /// program's pipe, whose reader would then wait for both programs to end.
  private static let spawning = NSLock()

  /// Makes a pipe for a program's streams. Once the program has started, close the end that it uses in this process.
  package static func makePipe() -> Pipe {
    spawning.lock()
    defer { spawning.unlock() }
    let pipe = Pipe()
    for handle in [pipe.fileHandleForReading, pipe.fileHandleForWriting] {
      _ = fcntl(handle.fileDescriptor, F_SETFD, FD_CLOEXEC)
    }
    return pipe
  }

  /// - Parameters:
  ///   - command: the program's path, and its arguments.
  ///   - environment: the complete environment of the program, or nil for that of this process.
  /// - Throws: ``Refusal`` when there is no such program, it may not be run, or there is no room for another process.
  package init(
    _ command: [String], environment: [String: String]? = nil, input: Stream = .null, output: Stream, errors: Stream
  ) throws(Refusal) {
    var actions = unsafe Self.makeActions()
    defer { unsafe posix_spawn_file_actions_destroy(&actions) }
    for (target, stream) in zip([STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO], [input, output, errors]) {
      switch stream {
      case .null: unsafe posix_spawn_file_actions_addopen(&actions, target, "/dev/null", O_RDWR, 0)
      case .inherited: unsafe posix_spawn_file_actions_adddup2(&actions, target, target)
      case .descriptor(let descriptor): unsafe posix_spawn_file_actions_adddup2(&actions, descriptor, target)
      }
    }
    Self.spawning.lock()
    defer { Self.spawning.unlock() }
    unsafe Self.closeAllOthers(&actions)
    var attributes = Self.makeAttributes()
    defer { unsafe posix_spawnattr_destroy(&attributes) }
    let variables = (environment ?? ProcessInfo.processInfo.environment).map { "\($0)=\($1)" }
    var processID: pid_t = 0
    let result = unsafe withCStrings(command) { arguments in
      unsafe withCStrings(variables) { variables in
        unsafe posix_spawn(&processID, command[0], &actions, &attributes, arguments, variables)
      }
    }
    guard result == 0 else {
      throw Refusal(description: "\(command[0]) could not be run: \(unsafe String(cString: strerror(result)))")
    }
    self.processID = processID
  }

  /// Sends a signal to the program. Does nothing if the program has ended.
  ///
  /// After SIGSTOP, it waits until the program has stopped. On a busy machine, threads run on for a while.
  package func send(_ signal: Int32) {
    // This lock keeps `wait` from releasing the process ID, so the signal cannot reach another process.
    ending.withLock { ending in
      guard ending == nil, kill(processID, signal) == 0, signal == SIGSTOP else { return }
      awaitChange(WSTOPPED | WEXITED)
    }
  }

  /// Kills the program, and what it has started in its process group. Does nothing if the program has ended.
  package func killGroup() { ending.withLock { if $0 == nil { kill(-processID, SIGKILL) } } }

  /// Blocks this thread until the program has ended.
  @discardableResult package func wait() -> Ending {
    awaitChange(WEXITED)
    return ending.withLock { ending in
      if let ending { return ending }
      var status: Int32 = 0
      while unsafe waitpid(processID, &status, 0) < 0 {
        guard errno != EINTR else { continue }
        ending = .unknown
        return .unknown
      }
      let signal = status & 0x7F
      let result = signal == 0 ? Ending.status(status >> 8 & 0xFF) : .signal(signal)
      ending = result
      return result
    }
  }

  /// Blocks until the program is in one of these states of `waitid`, and keeps its process ID reserved.
  private func awaitChange(_ states: Int32) {
    var information = unsafe siginfo_t()
    while unsafe waitid(P_PID, id_t(processID), &information, states | WNOWAIT) != 0, errno == EINTR {}
  }

  /// Waits until the program has ended.
  @discardableResult package func end() async -> Ending {
    await withCheckedContinuation { continuation in
      Thread.detachNewThread { continuation.resume(returning: self.wait()) }
    }
  }
}

extension StartedProgram {
  #if canImport(Darwin)
  private typealias Actions = posix_spawn_file_actions_t?
  private typealias Attributes = posix_spawnattr_t?

  private static func makeActions() -> Actions {
    var actions: Actions = nil
    unsafe posix_spawn_file_actions_init(&actions)
    return unsafe actions
  }

  /// Does nothing, because the flag `POSIX_SPAWN_CLOEXEC_DEFAULT` closes all other descriptors.
  private static func closeAllOthers(_ actions: inout Actions) {}

  private static let flags =
    POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF
    | POSIX_SPAWN_CLOEXEC_DEFAULT
  #else
  private typealias Actions = posix_spawn_file_actions_t
  private typealias Attributes = posix_spawnattr_t

  private static func makeActions() -> Actions {
    var actions = unsafe Actions()
    unsafe posix_spawn_file_actions_init(&actions)
    return unsafe actions
  }

  /// Closes in the program all descriptors that are open now; a descriptor that is closed before causes no error.
  /// Descriptors that `makePipe` and SwiftNIO open later are marked to be closed when a program starts.
  private static func closeAllOthers(_ actions: inout Actions) {
    let open = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
    for descriptor in open.compactMap(Int32.init) where descriptor > STDERR_FILENO {
      unsafe posix_spawn_file_actions_addclose(&actions, descriptor)
    }
  }

  private static let flags = POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF
  #endif

  /// Resets signals for the program. Otherwise it would inherit that pool threads block signals, that tests ignore
  /// SIGPIPE, and that `nohup` and background jobs ignore the signals of a terminal.
  private static func makeAttributes() -> Attributes {
    #if canImport(Darwin)
    var attributes: Attributes = nil
    #else
    var attributes = Attributes()
    #endif
    var signals = sigset_t()
    unsafe posix_spawnattr_init(&attributes)
    unsafe posix_spawnattr_setflags(&attributes, Int16(flags))
    unsafe sigemptyset(&signals)
    unsafe posix_spawnattr_setsigmask(&attributes, &signals)
    for signal in [SIGPIPE, SIGHUP, SIGINT, SIGQUIT] { unsafe sigaddset(&signals, signal) }
    unsafe posix_spawnattr_setsigdefault(&attributes, &signals)
    return attributes
  }
}

/// Calls `body` with an array of C strings that ends with nil.
private func withCStrings<Result>(
  _ strings: [String], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>) -> Result
) -> Result {
  var pointers = unsafe strings.map { unsafe strdup($0) } + [nil]
  defer { unsafe pointers.forEach { unsafe free($0) } }
  return unsafe pointers.withUnsafeMutableBufferPointer { unsafe body($0.baseAddress!) }
}
