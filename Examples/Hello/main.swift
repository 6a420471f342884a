// The smallest member: it joins through a seed node, prints the available members, and acts as coordinator.
//
//     (umask 077; head -c 32 /dev/urandom | base64 > cluster.key)
//     swift run Hello alice 7001
//     swift run Hello bob 7002 127.0.0.1:7001

import Foundation
import Shoal

func fail(_ message: String, status: Int32 = 1) -> Never {
  print(message)
  exit(status)
}

let arguments = CommandLine.arguments
guard arguments.count >= 3 else { fail("arguments: NAME PORT [SEED …]", status: 64) }
guard let text = try? String(contentsOfFile: "cluster.key", encoding: .utf8), let key = try? ClusterKey(base64: text)
else { fail("cluster.key is missing or invalid; run: (umask 077; head -c 32 /dev/urandom | base64 > cluster.key)") }
do {
  let mesh = try await Mesh.start(
    MeshConfiguration(name: arguments[1], key: key, bind: "127.0.0.1:\(arguments[2])", seeds: Array(arguments[3...])))
  async let job: Void = mesh.whileCoordinating(retryAfter: .seconds(1)) { token in
    print("I am the coordinator, epoch", token.epoch)
  }
  for await members in mesh.availableMembers() { print("members:", members.map(\.name)) }
  await job
} catch {
  fail("cannot start: \(error)")
}
