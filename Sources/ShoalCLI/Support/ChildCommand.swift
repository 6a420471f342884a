#if Tools
/// A command to run, and what it shares with this program.
enum ChildCommand {
  /// The last arguments of this program, which run in its place: with its streams, files and terminal. The variable is
  /// added to the environment, as in `NAME=VALUE`.
  case inPlace([String], variable: String?)
  /// The last arguments of this program, with a standard input of their own.
  case fed([String], input: Int32)
  /// A script of `sh` in a session of its own, beside other work of this program. Its output and errors go to one file.
  /// The programs that it leaves behind are killed.
  case background(script: String, output: Int32)

  /// The program that runs.
  var name: String {
    switch self {
    case .inPlace(let words, _), .fed(let words, _): words[0]
    case .background: "/bin/sh"
    }
  }

  var isInPlace: Bool { if case .inPlace = self { true } else { false } }
  var isBackground: Bool { if case .background = self { true } else { false } }
}
#endif
