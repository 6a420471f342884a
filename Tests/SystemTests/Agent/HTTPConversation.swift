import NIOCore
import NIOPosix
import ShoalAdmin

/// A keep-alive connection to the HTTP API, on which a test sends any bytes. It reads only when the test asks for an answer.
struct HTTPConversation: Sendable {
  struct Answer: Equatable {
    let statusLine: String
    /// The headers by their names in lower case.
    var headers: [String: String] = [:]
    var body = ""

    var status: Int? { Int(statusLine.dropFirst(9).prefix(3)) }
  }

  private final class Reader: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    var bytes = ByteBuffer()
    var waiting: EventLoopPromise<Answer?>?
    private var isClosed = false

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { bytes.writeImmutableBuffer(unwrapInboundIn(data)) }
    func channelReadComplete(context: ChannelHandlerContext) { proceed(on: context.channel) }

    func channelInactive(context: ChannelHandlerContext) {
      isClosed = true
      proceed(on: context.channel)
    }

    func proceed(on channel: any Channel) {
      guard waiting != nil else { return }
      let answer = takeAnswer()
      if answer != nil || isClosed { waiting.take()?.succeed(answer) } else { channel.read() }
    }

    private func takeAnswer() -> Answer? {
      var rest = bytes
      func line() -> String? {
        guard let end = rest.readableBytesView.firstIndex(of: 10) else { return nil }
        return rest.readString(length: end + 1 - rest.readerIndex).map { String($0.dropLast()) }
      }
      guard var answer = line().map({ Answer(statusLine: $0) }) else { return nil }
      while true {
        guard let header = line() else { return nil }
        guard let colon = header.firstIndex(of: ":") else { break }
        answer.headers[header[..<colon].lowercased(), default: ""] += header[colon...].dropFirst(2)
      }
      let length = answer.headers["content-length"].flatMap { Int($0) } ?? 0
      guard let body = rest.readString(length: length) else { return nil }
      answer.body = body
      rest.discardReadBytes()
      bytes = rest
      return answer
    }
  }

  let channel: any Channel
  private let reader: NIOLoopBound<Reader>

  init(with server: AdminServer) async throws {
    let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
      .channelOption(.autoRead, value: false).connect(host: "127.0.0.1", port: Int(server.address.port)).get()
    self.channel = channel
    reader = try await channel.eventLoop.submit {
      let reader = Reader()
      try channel.pipeline.syncOperations.addHandler(reader)
      return NIOLoopBound(reader, eventLoop: channel.eventLoop)
    }.get()
  }

  func send(_ text: String) async throws { try await channel.writeAndFlush(ByteBuffer(string: text)) }

  /// Returns nil if the connection ends first.
  func next() async throws -> Answer? {
    try await channel.eventLoop.flatSubmit { [channel, reader] in
      let promise = channel.eventLoop.makePromise(of: Answer?.self)
      reader.value.waiting = promise
      reader.value.proceed(on: channel)
      return promise.futureResult
    }.get()
  }

  func ask(_ request: String) async throws -> Answer? {
    try await send(request)
    return try await next()
  }

  func close() { channel.close(promise: nil) }
}
