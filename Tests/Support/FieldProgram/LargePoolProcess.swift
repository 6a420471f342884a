import Foundation
import Logging
import Shoal

/// Runs 500 members with the tag `role=web`, whose services are at 127.1.X.Y:9000.
///
/// Files in a folder steer them: while `fail` exists, the check of the first member fails. While `drain` exists, the second
/// member is drained. Once `crash` exists, the third member stops without a leave.
package enum LargePoolProcess {
  package static let count = 500

  /// The command that starts the members, the first one at an address. It runs until it is killed.
  package static func command(at address: String, in folder: String) -> [String] {
    FieldProgram.command("pool", "\(address) \(folder)")
  }

  static func run(_ argument: String) async throws {
    let (seed, folder) = (String(argument.prefix { $0 != " " }), argument.drop { $0 != " " }.dropFirst())
    @Sendable func exists(_ name: String) -> Bool { FileManager.default.fileExists(atPath: "\(folder)/\(name)") }
    FileLimit.raise(to: 16_384)
    var members: [Mesh] = []
    for number in 0..<count {
      let bind = number == 0 ? seed : "\(seed.prefix { $0 != ":" }):0"
      var configuration = MeshConfiguration(
        name: "web-\(number)", key: nil, bind: bind, seeds: number == 0 ? [] : [seed])
      configuration.insecure = true
      configuration.logger.logLevel = .error
      configuration.tags = ["role": "web", "service": "127.1.\(number / 250).\(number % 250 + 1):9000"]
      if number == 0 {
        configuration.healthCheck = HealthCheck(interval: .milliseconds(200)) {
          if exists("fail") { throw CancellationError() }
        }
      }
      members.append(try await Mesh.start(configuration))
      try await members[number].waitUntilAdmitted()
    }
    while true {
      if exists("drain") != members[1].myself.isDrained {
        if exists("drain") { try await members[1].drain() } else { try await members[1].undrain() }
      }
      if exists("crash") { await members[2].shutdown() }
      try await members[0].clock.sleep(for: .milliseconds(100))
    }
  }
}
