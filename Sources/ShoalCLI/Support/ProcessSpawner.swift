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

  /// Starts the command at the end of this program's arguments, as the leader of a new process group.
  ///
  /// The command gets its arguments as the system passed them, also if they are not UTF-8. As with `execvp`, a script
  /// without `#!` is run by `sh`.
  ///
  /// - Parameters:
  ///   - count: the number of the command's words.
  ///   - variable: one more variable of the command's environment, as in `NAME=VALUE`.
  ///   - input: the command's standard input; nil for that of this program.
  ///   - report: a file to which the new process writes its ID before the command runs.
  static func command(ofLast count: Int, variable: String?, input: Int32? = nil, report: Int32?) throws(Failure)
    -> pid_t
  {
    let first = Int(CommandLine.argc) - count
    let words = unsafe (first..<first + count).map { unsafe CommandLine.unsafeArgv[$0] }
    let name = variable.map { String($0.prefix { $0 != "=" } + "=") }
    let added = unsafe variable.flatMap { unsafe strdup($0) }
    defer { unsafe free(added) }
    var variables = unsafe added == nil ? [] : [added]
    var next = unsafe environ
    while let present = unsafe next.pointee {
      if name.map({ unsafe strncmp(present, $0, $0.utf8.count) != 0 }) ?? true { unsafe variables.append(present) }
      unsafe next += 1
    }
    do { return try unsafe start([], followedBy: words, variables: variables, input: input, report: report) } catch {
      guard error.number == ENOEXEC else { throw error }
      return try unsafe start(
        ["/bin/sh", "-c", #"exec "$0" "$@""#], followedBy: words, variables: variables, input: input, report: report)
    }
  }

  /// Starts a script of `sh` that has no variables and no output.
  ///
  /// - Parameter group: the process group to join; 0 for a new one.
  static func script(_ text: String, group: pid_t, input: Int32) throws(Failure) -> pid_t {
    try unsafe start(
      ["/bin/sh", "-c", text], followedBy: [], variables: [], group: group, input: input, isSilent: true)
  }

  private static func start(
    _ texts: [String], followedBy words: [UnsafeMutablePointer<CChar>?], variables: [UnsafeMutablePointer<CChar>?],
    group: pid_t = 0, input: Int32?, isSilent: Bool = false, report: Int32? = nil
  ) throws(Failure) -> pid_t {
    let copies: [UnsafeMutablePointer<CChar>?] = unsafe texts.map { unsafe strdup($0) }
    defer { unsafe copies.forEach { unsafe free($0) } }
    let arguments = unsafe copies + words + [nil]
    guard unsafe arguments[0] != nil else { throw Failure(number: ENOENT) }
    let result = unsafe shoal_spawn(arguments, variables + [nil], group, input ?? -1, isSilent, report ?? -1)
    guard result > 0 else { throw Failure(number: -result) }
    return result
  }
}
#endif
