#if !Bench
import Foundation

/// Stands in for the program in a build without traits, such as that of a plain `swift test`.
@main enum NeedsTools {
  static func main() {
    FileHandle.standardError.write(
      Data("shoal-bench needs the package trait Tools; build it with: make shoal-bench\n".utf8))
    exit(69)
  }
}
#endif
