import Foundation
import Programs
import Testing

extension LoadTests {
  /// Each call of the AWS CLI keeps a core busy for about a second, and an agent gives it five.
  @Suite(.inTheField) struct BucketSeedTests {
    @Test("agents find each other through an S3 bucket, with the real AWS CLI and a mock of S3")
    func bucket() async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        try OperatedCluster.blocks("yaml", under: "Seeds in an S3 bucket", in: "guides/FROM_SERF")[0]
          .write(toFile: "\(network.folder)/agent.yaml", atomically: true, encoding: .utf8)
        try network.startScript("exec python \(FieldNetwork.project)/Tests/SystemTests/Field/s3.py", on: "n1", as: "s3")
        func isListed(_ port: Int) -> Bool {
          network.succeeds("curl -s '127.0.0.1:9000/my-bucket?prefix=' | grep -q \(port)", on: "n1")
        }
        try await network.until("the mock answers") { network.succeeds("curl -s 127.0.0.1:9000", on: "n1") }
        for (name, port) in [("a", 7946), ("b", 7956)] {
          try network.startScript(
            "export AWS_ENDPOINT_URL=http://127.0.0.1:9000 AWS_EC2_METADATA_DISABLED=true AWS_DEFAULT_REGION=eu-west-1 "
              + "AWS_ACCESS_KEY_ID=test AWS_SECRET_ACCESS_KEY=test; exec shoal agent --config agent.yaml --insecure "
              + "--name \(name) --bind 127.0.0.1:\(port) --admin 127.0.0.1:\(port + 1)", on: "n1", as: name)
          try await network.until("\(name) is a member") {
            network.living(at: "n1") == (name == "a" ? 1 : 2) && isListed(port)
          }
        }
        network.signal("b", SIGTERM)
        #expect(try await network.ending(of: "b") == .success)
        try await network.until("b has withdrawn") { isListed(7946) && !isListed(7956) }
      }
    }
  }
}
