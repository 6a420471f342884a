#if Tools
import Foundation
import HTTPTypes
import Hummingbird
import NIOCore
import NIOHTTP1

/// A complete answer, which `DirectRequestHandler` can write and a route of Hummingbird can return.
struct ReadyAnswer: Sendable {
  let status: HTTPResponse.Status
  let body: ByteBuffer
  private var headers: HTTPHeaders

  /// - Parameter headers: texts of this program alone, because nothing checks them. Use `add` for any other text.
  init(_ status: HTTPResponse.Status, headers: [(String, String)], body: ByteBuffer = ByteBuffer()) {
    (self.status, self.body) = (status, body)
    self.headers = HTTPHeaders(headers + [("Content-Length", String(body.readableBytes))])
  }

  /// Answers with a line of JSON.
  init(json: some Sequence<UInt8>, status: HTTPResponse.Status = .ok) {
    var body = ByteBuffer()
    body.reserveCapacity(json.underestimatedCount + 1)
    body.writeBytes(json)
    body.writeString("\n")
    self.init(status, headers: AdminRoutes.json.map { ($0.name.rawName, $0.value) }, body: body)
  }

  /// Adds a header. Characters that a header must not have become spaces.
  mutating func add(_ name: String, _ value: String) {
    guard let field = HTTPField.Name(name) else { preconditionFailure("\(name) is not the name of a header") }
    headers.add(name: name, value: HTTPField(name: field, value: value).value)
  }

  var head: HTTPResponseHead {
    let status = HTTPResponseStatus(statusCode: status.code, reasonPhrase: status.reasonPhrase)
    return HTTPResponseHead(version: .http1_1, status: status, headers: headers)
  }

  var response: Response {
    let fields = headers.compactMap { name, value in HTTPField.Name(name).map { HTTPField(name: $0, value: value) } }
    return Response(
      status: status, headers: HTTPFields(fields),
      body: body.readableBytes == 0 ? ResponseBody() : ResponseBody(byteBuffer: body))
  }
}
#endif
