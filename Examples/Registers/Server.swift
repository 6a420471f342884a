// A linearizable key-value server on Raft. Clients send lines of text to the member's port plus 1, on 127.0.0.1.
//
//     (umask 077; head -c 32 /dev/urandom | base64 > cluster.key)
//     swift run Registers a a=127.0.0.1:7010 b=127.0.0.1:7020 c=127.0.0.1:7030     (and again for b and c)
//     echo 'set color blue' | nc -q 1 127.0.0.1 7011
//     echo 'get color' | nc -q 1 127.0.0.1 7031

import Foundation
import NIOCore
import NIOPosix
import ShoalRaft

@main struct Server {
  let raft: Raft<Registers>

  static func main() async {
    let pairs = CommandLine.arguments.dropFirst(2).map { $0.split(separator: "=").map(String.init) }
    guard pairs.allSatisfy({ $0.count == 2 }), let own = pairs.first(where: { $0[0] == CommandLine.arguments[1] })
    else {
      print("arguments: NAME, and NAME=HOST:PORT of each voter, including this one")
      exit(64)
    }
    do {
      let key = try ClusterKey(base64: String(contentsOfFile: "cluster.key", encoding: .utf8))
      var configuration = MeshConfiguration(name: own[0], key: key, bind: own[1], seeds: pairs.map { $0[1] })
      configuration.stateFile = "\(own[0]).state"
      configuration.components = [RaftGroup(Registers(), initialVoters: Set(pairs.map { $0[0] }))]
      let mesh = try await Mesh.start(configuration)
      try await Server(raft: mesh.raft(Registers.self)).listen(on: Int(mesh.boundEndpoint.port) + 1)
    } catch {
      print("Registers:", error)
      exit(1)
    }
  }

  private func answer(to words: [String]) async -> String {
    do {
      switch (words.first, words.count) {
      case ("get", 2):
        let register = try await raft.read { $0[words[1]] }
        return "ok \(register.version) \(register.value)"
      case ("set", 3), ("set", 4):
        let command = Registers.Command(key: words[1], value: words[2], expected: words.dropFirst(3).first)
        return try await raft.propose(command).map { "ok \($0)" } ?? "refused"
      case ("leader", 1): return try await raft.status().leader.map { "ok \($0)" } ?? "failed there is no leader"
      default: return "failed send one of: get KEY, set KEY VALUE [EXPECTED], leader"
      }
    } catch { return "\(error.mayBeApplied ? "unknown" : "failed") \(error)" }
  }

  private func listen(on port: Int) async throws {
    let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelOption(.allowRemoteHalfClosure, value: true)
      .bind(host: "127.0.0.1", port: port) { channel in
        channel.eventLoop.makeCompletedFuture {
          try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
        }
      }
    try await withThrowingDiscardingTaskGroup { group in
      try await listener.executeThenClose { clients in
        for try await client in clients { group.addTask { try? await serve(client) } }
      }
    }
  }

  private func serve(_ client: NIOAsyncChannel<ByteBuffer, ByteBuffer>) async throws {
    try await client.executeThenClose { input, output in
      for try await line in input.splitLines(maximumBufferSize: 4 << 20) {
        let words = line.readableBytesView.split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
        try await output.write(ByteBuffer(string: await answer(to: words) + "\n"))
      }
    }
  }
}
