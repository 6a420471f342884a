import NIOCore
import NIOPosix

/// A blocking client for the few Redis commands of this example, without TLS or passwords. It spares the package a
/// dependency; in your own service, use a client library.
final class RedisConnection: Sendable {
  struct Failure: Error, CustomStringConvertible {
    let description: String
    init(_ description: String) { self.description = description }
  }

  private let channel: any Channel

  init(host: String, port: Int) throws {
    channel = try ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton).connect(host: host, port: port).wait()
  }

  deinit { channel.close(promise: nil) }

  /// Sends a command, and returns the strings and numbers of its reply. Throws after 10 s.
  func call(_ words: [String], _ more: [[UInt8]] = []) throws -> [[UInt8]] {
    var request = ByteBuffer(string: "*\(words.count + more.count)\r\n")
    for word in words.map({ Array($0.utf8) }) + more {
      request.writeString("$\(word.count)\r\n")
      request.writeBytes(word + [13, 10])
    }
    return try channel.eventLoop.flatSubmit { [channel, request] in
      let reply = channel.eventLoop.makePromise(of: [[UInt8]].self)
      let timer = channel.eventLoop.scheduleTask(in: .seconds(10)) { reply.fail(Failure("Redis has not answered")) }
      do { try channel.pipeline.syncOperations.addHandler(ReplyReader(reply)) } catch { reply.fail(error) }
      channel.writeAndFlush(request).cascadeFailure(to: reply)
      return reply.futureResult.always { _ in timer.cancel() }
    }.wait()
  }
}

/// Reads one reply of the protocol RESP2.
private final class ReplyReader: ChannelInboundHandler, RemovableChannelHandler {
  typealias InboundIn = ByteBuffer

  private let reply: EventLoopPromise<[[UInt8]]>
  private var bytes = ByteBuffer()
  private var values: [[UInt8]] = []
  private var missing = 1

  init(_ reply: EventLoopPromise<[[UInt8]]>) { self.reply = reply }

  func channelInactive(context: ChannelHandlerContext) { reply.fail(RedisConnection.Failure("Redis has disconnected")) }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    bytes.writeImmutableBuffer(unwrapInboundIn(data))
    while missing > 0, let end = bytes.readableBytesView.firstIndex(of: 10) {
      let line = bytes.readableBytesView[..<end].dropLast()
      let text = String(decoding: line.dropFirst(), as: UTF8.self)
      var next = end + 1
      switch (line.first, Int(text)) {
      case (UInt8(ascii: "-"), _): return reply.fail(RedisConnection.Failure(text))
      case (UInt8(ascii: "*"), let count?): missing += count
      case (UInt8(ascii: "$"), let length?) where length >= 0:
        guard let value = bytes.getBytes(at: next, length: length + 2) else { return }
        values.append(value.dropLast(2))
        next += value.count
      default: values.append(Array(text.utf8))
      }
      bytes.moveReaderIndex(to: next)
      missing -= 1
    }
    guard missing <= 0 else { return }
    context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
    reply.succeed(values)
  }
}
