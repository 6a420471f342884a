#if !Tools
import Foundation

/// Stands in for the program in a build without the trait Tools, such as that of a plain `swift test`.
@main enum CLIUnavailableStub {
  static func main() {
    FileHandle.standardError.write(Data("shoal needs the package trait Tools; build it with: make agent\n".utf8))
    exit(69)
  }
}
#endif
