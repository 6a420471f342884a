import Foundation
import Programs
import Testing

/// The folder of the samples that earlier releases have written, which is not part of the repository.
private let samples = ProcessInfo.processInfo.environment["SHOAL_SAMPLES"] ?? ""

extension FieldTests {
  /// The files of three agents of each earlier release. A script beside them starts agents and compares their answers.
  @Suite(.enabled(if: !samples.isEmpty, "SHOAL_SAMPLES names no folder of samples")) struct AgentSampleTests {
    /// The commits of the releases 0.2.0 to 0.6.0.
    static let releases = ["246b4cc", "eeba5ad4", "70d7164a", "e31c1dc5", "1ee590fa"]

    @Test(
      "agents find all that an earlier release has stored, after graceful leaves and after a crash",
      arguments: releases, ["polite", "killed"])
    func files(release: String, archive: String) async throws {
      try await FieldNetwork.run { network in
        // The script uses fixed ports, so it gets a machine of its own.
        try network.addMachine("n1")
        let variables = ["env", "HOME=\(network.folder)", "TMPDIR=\(network.folder)"]
        let command = ["bash", "\(samples)/fixtures-\(release)/open.sh", BuiltPrograms.shoal, archive]
        try network.start(variables + command, on: "n1", as: "script")
        let ending = try await network.ending(of: "script")
        #expect(ending == .success, "\(network.log(of: "script"))")
      }
    }
  }
}
