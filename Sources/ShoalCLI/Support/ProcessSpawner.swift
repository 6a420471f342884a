#if Tools
import CShoalSpawn
import Foundation

/// Starts programs as new processes.
enum ProcessSpawner {
  struct Failure: Error, CustomStringConvertible {
    /// The system's number of the error.
    let number: Int32

    var description: String { unsafe String(cString: strerror(number)) }
  }

  /// Starts a command as the leader of a new process group.
  ///
  /// - Parameter report: a file to which the new process writes its ID before the command runs.
  static func command(_ command: ChildCommand, report: Int32?) throws(Failure) -> pid_t {
    var setup = shoal_setup(group: 0, input: -1, output: -1, report: report ?? -1, keeps_files: command.isInPlace)
    switch command {
    case .inPlace(let words, let variable): return try startArguments(last: words.count, adding: variable, setup)
    case .fed(let words, let input):
      setup.input = input
      return try startArguments(last: words.count, adding: nil, setup)
    case .background(let script, let output):
      setup.group = -1
      setup.output = output
      return try unsafe start(["/bin/sh", "-c", script, "sh"], followedBy: [], variables: environment(), setup)
    }
  }

  /// Starts a script of `sh` that has no variables and no output.
  ///
  /// - Parameter group: the process group to join; 0 for a new one.
  static func script(_ text: String, group: pid_t, input: Int32) throws(Failure) -> pid_t {
    let null = unsafe open("/dev/null", O_WRONLY | O_CLOEXEC)
    guard null >= 0 else { throw Failure(number: errno) }
    defer { close(null) }
    let setup = shoal_setup(group: group, input: input, output: null, report: -1, keeps_files: false)
    return try unsafe start(["/bin/sh", "-c", text], followedBy: [], variables: [], setup)
  }

  /// Starts the command at the end of this program's arguments.
  ///
  /// The command gets its arguments as the system passed them, also if they are not UTF-8. As with `execvp`, a script
  /// without `#!` is run by `sh`.
  private static func startArguments(last count: Int, adding variable: String?, _ setup: shoal_setup) throws(Failure)
    -> pid_t
  {
    let first = Int(CommandLine.argc) - count
    let words = unsafe (first..<first + count).map { unsafe CommandLine.unsafeArgv[$0] }
    let added = unsafe variable.flatMap { unsafe strdup($0) }
    defer { unsafe free(added) }
    var variables = unsafe environment(without: variable.map { String($0.prefix { $0 != "=" } + "=") })
    if unsafe added != nil { unsafe variables.append(added) }
    do { return try unsafe start([], followedBy: words, variables: variables, setup) } catch {
      guard error.number == ENOEXEC else { throw error }
      return try unsafe start(["/bin/sh", "-c", #"exec "$0" "$@""#], followedBy: words, variables: variables, setup)
    }
  }

  /// Returns the variables of this program, except those that begin with `prefix`.
  private static func environment(without prefix: String? = nil) -> [UnsafeMutablePointer<CChar>?] {
    var variables: [UnsafeMutablePointer<CChar>?] = unsafe []
    var next = unsafe environ
    while let present = unsafe next.pointee {
      if prefix.map({ unsafe strncmp(present, $0, $0.utf8.count) != 0 }) ?? true { unsafe variables.append(present) }
      unsafe next += 1
    }
    return unsafe variables
  }

  private static func start(
    _ texts: [String], followedBy words: [UnsafeMutablePointer<CChar>?], variables: [UnsafeMutablePointer<CChar>?],
    _ setup: shoal_setup
  ) throws(Failure) -> pid_t {
    let copies: [UnsafeMutablePointer<CChar>?] = unsafe texts.map { unsafe strdup($0) }
    defer { unsafe copies.forEach { unsafe free($0) } }
    let arguments = unsafe copies + words + [nil]
    guard unsafe arguments[0] != nil else { throw Failure(number: ENOENT) }
    let result = unsafe shoal_spawn(arguments, variables + [nil], setup)
    guard result > 0 else { throw Failure(number: -result) }
    return result
  }
}
#endif
