#if Tools
import NIOCore
import NIOPosix

/// A connection to a server that answers one request after the other.
final class Exchange: Sendable {
  struct Broken: Error, CustomStringConvertible {
    let description: String
  }

  /// How long callers wait for an answer.
  @TaskLocal static var patience = TimeAmount.seconds(30)

  private let channel: any Channel
  private let answers: NIOLoopBound<Answers>

  private init(_ channel: any Channel, _ answers: NIOLoopBound<Answers>) {
    self.channel = channel
    self.answers = answers
  }

  /// Connects to a server on this machine.
  ///
  /// - Parameter length: returns the length of the first answer in the received bytes; nil while the answer is not
  ///   complete.
  static func connect(
    to port: Int, on loops: MultiThreadedEventLoopGroup = .singleton, length: @escaping @Sendable ([UInt8]) -> Int?
  ) async throws -> Exchange {
    let channel = try await ClientBootstrap(group: loops)
      .connectTimeout(.seconds(1))
      .connect(host: "127.0.0.1", port: port).get()
    return try await channel.eventLoop.submit {
      let answers = Answers(length: length)
      try channel.pipeline.syncOperations.addHandler(answers)
      return Exchange(channel, NIOLoopBound(answers, eventLoop: channel.eventLoop))
    }.get()
  }

  /// Sends a request, if there is one, and waits for the next answer. After an error the connection is closed.
  func ask(_ request: [UInt8]?) async throws -> [UInt8] {
    let patience = Self.patience
    return try await channel.eventLoop.flatSubmit { [channel, answers] in
      let promise = channel.eventLoop.makePromise(of: [UInt8].self)
      answers.value.wait(promise, in: channel)
      if let request { channel.writeAndFlush(ByteBuffer(bytes: request), promise: nil) }
      let timer = channel.eventLoop.scheduleTask(in: patience) {
        promise.fail(Broken(description: "no answer within \(patience.nanoseconds / 1_000_000) ms"))
        channel.close(promise: nil)
      }
      promise.futureResult.whenComplete { _ in timer.cancel() }
      return promise.futureResult
    }.get()
  }

  func close() { channel.close(promise: nil) }

  private final class Answers: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let length: ([UInt8]) -> Int?
    private var bytes: [UInt8] = []
    private var waiting: EventLoopPromise<[UInt8]>?
    private var isClosed = false

    init(length: @escaping ([UInt8]) -> Int?) { self.length = length }

    func wait(_ promise: EventLoopPromise<[UInt8]>, in channel: any Channel) {
      guard !isClosed else { return promise.fail(Broken(description: "the connection has ended")) }
      waiting = promise
      answer()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
      bytes += unwrapInboundIn(data).readableBytesView
      answer()
    }

    func channelInactive(context: ChannelHandlerContext) {
      isClosed = true
      waiting?.fail(Broken(description: "the connection has ended"))
      waiting = nil
    }

    private func answer() {
      guard let waiting, let count = length(bytes) else { return }
      let answer = Array(bytes[..<count])
      bytes.removeFirst(count)
      self.waiting = nil
      waiting.succeed(answer)
    }
  }
}

extension [UInt8] {
  /// The index after the next line feed; nil without one.
  func lineEnd(from start: Int = 0) -> Int? { self[start...].firstIndex(of: 10).map { $0 + 1 } }

  /// The index after the head of an HTTP answer; nil while the head is not complete.
  var httpBodyStart: Int? {
    var line = 0
    while let end = lineEnd(from: line) {
      if end - line <= 2 { return end }
      line = end
    }
    return nil
  }

  /// The length of the first HTTP answer; nil while it is not complete.
  var httpLength: Int? {
    guard let start = httpBodyStart else { return nil }
    let digits = text(0..<start).lowercased().split(separator: "content-length: ").dropFirst().first?.prefix {
      $0.isNumber
    }
    let length = start + (digits.flatMap { Int($0) } ?? 0)
    return count >= length ? length : nil
  }

  func text(_ range: Range<Int>? = nil) -> String { String(decoding: self[range ?? 0..<count], as: UTF8.self) }
}
#endif
