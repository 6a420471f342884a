#if Tools
import ArgumentParser

/// Reads the arguments as the system passed them. Swift replaces invalid UTF-8 before a command sees it.
enum ArgumentBytes {
  /// Checks that all arguments of the command are text.
  ///
  /// - Throws: when an argument is not UTF-8, so that the command does not send a changed text.
  static func requireText() throws {
    for position in 1..<max(1, Int(CommandLine.argc)) {
      guard let argument = unsafe CommandLine.unsafeArgv[position] else { continue }
      guard unsafe String(validatingCString: argument) == nil else { continue }
      throw ValidationError(
        "Argument \(position) is not valid UTF-8. Encode binary data first, for example as base64."
      )
    }
  }
}
#endif
