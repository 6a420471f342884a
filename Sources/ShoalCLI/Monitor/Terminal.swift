#if Tools
import Foundation
import Synchronization

/// The number of columns and rows of a terminal.
struct TerminalSize: Hashable {
  var columns = 80
  var rows = 24
}

/// The terminal of this process. After `take`, it shows its alternate screen, and keys come at once, without an echo.
///
/// When the process ends, the terminal gets its former screen and settings back, also after a signal other than
/// SIGKILL.
enum Terminal {
  private static let isTaken = Atomic(false)
  /// The terminal's settings before `take` changed them. Written only before `isTaken` becomes true.
  private nonisolated(unsafe) static var settings = termios()

  /// Signals that end the process at once. `SignalWatch` handles the others.
  private static let deadlySignals = [
    SIGQUIT, SIGABRT, SIGILL, SIGTRAP, SIGBUS, SIGFPE, SIGSEGV, SIGUSR1, SIGUSR2, SIGALRM, SIGXCPU,
  ]

  /// Whether standard output is a terminal that can move its cursor.
  static var canDraw: Bool {
    isatty(STDOUT_FILENO) == 1 && ProcessInfo.processInfo.environment["TERM"] != "dumb"
  }

  static var size: TerminalSize {
    var size = winsize()
    guard unsafe ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0 else {
      return TerminalSize()
    }
    return TerminalSize(columns: Int(size.ws_col), rows: Int(size.ws_row))
  }

  /// Shows the alternate screen, and passes on each key from now on. `onKeys` gets nil when the terminal is gone.
  static func take(onKeys: @escaping @Sendable ([TerminalKeyPress]?) -> Void) throws {
    let hasKeys = unsafe tcgetattr(STDIN_FILENO, &settings) == 0
    isTaken.store(true, ordering: .releasing)
    atexit { Terminal.giveBack() }
    for number in deadlySignals {
      signal(number) { number in
        Terminal.giveBack()
        signal(number, SIG_DFL)
        raise(number)
      }
    }
    if hasKeys {
      var raw = unsafe settings
      unsafe cfmakeraw(&raw)
      unsafe tcsetattr(STDIN_FILENO, TCSADRAIN, &raw)
      Thread.detachNewThread { passKeys(to: onKeys) }
    }
    // Shows the alternate screen, hides the cursor, and stops long lines from running on into the next row.
    try StandardOutput.write(Data("\u{1B}[?1049h\u{1B}[?25l\u{1B}[?7l\u{1B}[2J".utf8))
  }

  /// Brings the normal screen and the former settings back. Does nothing the second time. Signal handlers may call it.
  static func giveBack() {
    guard isTaken.exchange(false, ordering: .acquiringAndReleasing) else { return }
    let farewell: StaticString = "\u{1B}[0m\u{1B}[?7h\u{1B}[?25h\u{1B}[?1049l"
    _ = unsafe write(STDOUT_FILENO, farewell.utf8Start, farewell.utf8CodeUnitCount)
    unsafe tcsetattr(STDIN_FILENO, TCSANOW, &settings)
  }

  // MARK: Keys

  private static func passKeys(to onKeys: ([TerminalKeyPress]?) -> Void) {
    while let bytes = nextBytes() { onKeys(TerminalKeyPress.keys(in: bytes)) }
    onKeys(nil)
  }

  /// Waits for pressed keys, and returns their bytes; nil when the terminal is gone.
  private static func nextBytes() -> [UInt8]? {
    guard var bytes = readBytes() else { return nil }
    // Waits a moment, since over a slow connection the rest of an arrow key may come after its first byte.
    var input = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
    if bytes.last == TerminalKeyPress.escapeByte, unsafe poll(&input, 1, 50) > 0 { bytes += readBytes() ?? [] }
    return bytes
  }

  private static func readBytes() -> [UInt8]? {
    var bytes = [UInt8](repeating: 0, count: 1_024)
    while true {
      let count = unsafe read(STDIN_FILENO, &bytes, bytes.count)
      if count > 0 { return Array(bytes.prefix(count)) }
      guard count < 0, errno == EINTR else { return nil }
    }
  }
}

/// Draws lines on the terminal. Writes only lines that have changed.
struct TerminalScreenRenderer {
  private var shown: [String] = []
  private var size = TerminalSize()

  mutating func draw(_ lines: [String], size: TerminalSize) throws {
    var text = ""
    if size != self.size || lines.count != shown.count {
      text = "\u{1B}[2J"
      (self.size, shown) = (size, [])
    }
    for (row, line) in lines.enumerated() where row >= shown.count || shown[row] != line {
      text += "\u{1B}[\(row + 1);1H\u{1B}[K\(line)"
    }
    shown = lines
    if !text.isEmpty { try StandardOutput.write(Data(text.utf8)) }
  }
}
#endif
