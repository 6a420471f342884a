import Logging
import NIOCore
import Shoal
import ShoalCore
import ShoalSecurity
import ShoalTesting
import MeshTestSupport
import TestSupport
import Testing

@Suite("Clients", .timeLimit(.minutes(20)))
struct ClientTests {
  private static var configuration: MeshClientConfiguration {
    var configuration = MeshClientConfiguration(clusterID: "test")
    configuration.client.refreshInterval = .milliseconds(100)
    configuration.handlers = MessageHandlers()
    configuration.logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    return configuration
  }

  @Test("a client sees the members, asks one that it was not connected to, and is not a member itself")
  func request() async throws {
    try await withCluster(3) { cluster in
      let client = try await cluster.connectClient { $0.client = Self.configuration.client }
      let nodes = try cluster.members(homeFirst: client)
      nodes[2].handlers.onRequest { $0.bytes + [9] }
      #expect(try await client.members().map(\.name) == ["node-0", "node-1", "node-2"])
      #expect(try await client.request([1], to: nodes[2].myself.id) == [1, 9])
      for node in cluster.members { #expect(node.members.count == 3) }
      #expect(nodes[0].counter("clients") == 1)
      #expect(nodes[1].counter("clients") == 0)
      let outsider = await #expect(throws: MessageError.self) {
        try await client.send([1], to: NodeID(high: 7, low: 7))
      }
      #expect(outsider?.code == .notMember)
      await client.close()
      // The client has said goodbye.
      for node in cluster.members { try await cluster.wait { node.counter("clients") == 0 } }
      let closed = await #expect(throws: MessageError.self) { try await client.send([1], to: nodes[0].myself.id) }
      #expect(closed?.code == .stopped)
      let late = await #expect(throws: MeshError.self) { _ = try await client.members() }
      #expect(late?.code == .stopped)
    }
  }

  @Test("a client gets the whole list also from a member that has just started")
  func newHome() async throws {
    try await withCluster(4) { cluster in
      // The newcomer is admitted long before it has the list of members.
      await cluster.leave(3)
      for other in 0..<3 { cluster.setLink(from: other, to: 3, delay: .milliseconds(40)) }
      let newcomer = cluster.task { try await cluster.restart(3) }
      var client: MeshClient?
      for number in 0..<200 where client == nil {
        client = try? await cluster.connectClient("client-\(number)", through: [3])
        if client == nil { try await cluster.run(for: .milliseconds(10)) }
      }
      #expect(try await client?.members().count == 4)
      _ = try await newcomer.value
    }
  }

  @Test("a member sends to a client by the sender of what it got, asks it, and is told when it has gone")
  func unasked() async throws {
    try await withCluster(1) { cluster in
      let node = cluster[0]
      let record = Shared<[[UInt8]]>([])
      node.handlers.onMessage { message in
        record.change { $0.append(message.bytes) }
        try? await node.send([2], to: message.sender)
      }
      let client = try await cluster.connectClient { $0.client = Self.configuration.client }
      client.handlers.onMessage { message in record.change { $0.append(message.bytes) } }
      client.handlers.onRequest { $0.bytes + $0.bytes }
      try await client.send([1], to: node.myself.id, options: .acknowledged)
      try await cluster.wait { record.value == [[1], [2]] }
      #expect(try await node.request([4], to: client.id) == [4, 4])
      #expect(try await node.broadcast([5]).acknowledged.isEmpty)
      await client.close()
      try await cluster.wait { node.counter("clients") == 0 }
      let gone = await #expect(throws: MessageError.self) { try await node.send([3], to: client.id) }
      #expect(gone?.code == .notMember)
    }
  }

  @Test("a member that dies: what waits for it ends, and the client goes on with another home")
  func death() async throws {
    try await withCluster(3) { cluster in
      let client = try await cluster.connectClient { $0.client = Self.configuration.client }
      let nodes = try cluster.members(homeFirst: client)
      let victim = nodes[0].myself.id
      try await client.send([1], to: victim, options: .acknowledged)
      await cluster.crash(nodes[0])
      let error = await #expect(throws: MessageError.self) {
        try await client.send([2], to: victim, options: .acknowledged)
      }
      let codes: [MessageError.Code] = [.notDelivered, .unknown, .notMember]
      #expect(error.map { codes.contains($0.code) } == true)
      try await cluster.wait { client.home != nil && client.home?.id != victim }
      let record = Shared<[[UInt8]]>([])
      nodes[2].handlers.onMessage { message in record.change { $0.append(message.bytes) } }
      try await client.send([3], to: nodes[2].myself.id, options: .acknowledged)
      try await cluster.wait { record.value == [[3]] }
    }
  }

  @Test("an observer sends, is sent to, and gets broadcasts as any member does")
  func observer() async throws {
    try await withCluster(3) {
      if $0.name == "node-2" { $0.role = .observer }
    } test: { cluster in
      let observer = cluster[2]
      #expect(cluster[0].member(observer.myself.id)?.role == .observer)
      let record = Shared<[[UInt8]]>([])
      observer.handlers.onMessage { message in record.change { $0.append(message.bytes) } }
      cluster[0].handlers.onRequest { $0.bytes + [9] }
      #expect(try await observer.request([1], to: cluster[0].myself.id) == [1, 9])
      try await cluster[0].send([2], to: observer.myself.id, options: .acknowledged)
      #expect(try await cluster[1].broadcast([3]).isComplete)
      #expect(try await observer.broadcast([4]).acknowledged.count == 2)
      try await cluster.wait { Set(record.value) == [[2], [3]] }
    }
  }

  @Test("a request that is on its way to a member that has just left is refused, and not lost")
  func requestDuringLeave() async throws {
    try await withCluster(2) {
      $0.handlers.onRequest { $0.bytes }
    } test: { cluster in
      let client = try await cluster.connectClient(through: [0]) { $0.client.refreshInterval = .milliseconds(50) }
      let leaver = cluster[1].id
      _ = try await client.request([1] as [UInt8], to: leaver)
      cluster.setLink(from: "client", to: 1, delay: .milliseconds(20))
      cluster.task { await cluster.leave(1) }
      while true {
        do throws(MessageError) { _ = try await client.request([1] as [UInt8], to: leaver) } catch {
          #expect(!error.mayHaveArrived, "\(error)")
          if error.code != .leaving { break }
        }
      }
    }
  }
}
