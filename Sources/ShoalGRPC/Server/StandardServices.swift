#if Tools
import Foundation
import GRPCCore
import GRPCProtobuf
import Shoal
import ShoalAdmin
import SwiftProtobuf

/// The services that tools expect of every gRPC server: health for Kubernetes and load balancers, and reflection for
/// grpcurl and Postman.
struct StandardServices: RegistrableRPCService {
  static let health = "grpc.health.v1.Health"
  /// Time between two looks at the health, for clients that watch it.
  private static let watchInterval = Duration.seconds(1)
  private static let files =
    Data(base64Encoded: contractDescriptors, options: .ignoreUnknownCharacters)
    .flatMap { try? Google_Protobuf_FileDescriptorSet(serializedBytes: $0).file } ?? []

  let admin: AdminServer

  func registerMethods<Transport: ServerTransport>(with router: inout RPCRouter<Transport>) {
    func serve<Input: SwiftProtobuf.Message, Output: SwiftProtobuf.Message>(
      _ method: String, of service: String,
      _ body: @escaping @Sendable (StreamingServerRequest<Input>, RPCWriter<Output>) async throws -> Void
    ) {
      router.registerHandler(
        forMethod: MethodDescriptor(fullyQualifiedService: service, method: method),
        deserializer: ProtobufDeserializer<Input>(), serializer: ProtobufSerializer<Output>()
      ) { request, _ in
        StreamingServerResponse { writer in
          try await obeyingClient { try await body(request, writer) }
          return [:]
        }
      }
    }
    serve("Check", of: Self.health, check)
    serve("Watch", of: Self.health, watch)
    for version in ["v1", "v1alpha"] {
      serve("ServerReflectionInfo", of: "grpc.reflection.\(version).ServerReflection", reflect)
    }
  }

  // MARK: Health

  private typealias HealthRequest = StreamingServerRequest<Grpc_Health_V1_HealthCheckRequest>
  private typealias Health = Grpc_Health_V1_HealthCheckResponse

  @Sendable private func check(_ request: HealthRequest, _ writer: RPCWriter<Health>) async throws {
    let status = await status(of: try await ServerRequest(stream: request).message.service)
    guard status != .serviceUnknown else {
      throw RPCError(
        code: .notFound, message: "There is no such service; ask for shoal.v1.Shoal, ready, live, or leave it empty.")
    }
    try await writer.write(.with { $0.status = status })
  }

  @Sendable private func watch(_ request: HealthRequest, _ writer: RPCWriter<Health>) async throws {
    let service = try await ServerRequest(stream: request).message.service
    var told = Health.ServingStatus.unknown
    while true {
      let status = await status(of: service)
      if status != told { try await writer.write(.with { $0.status = status }) }
      told = status
      try await Task.sleep(for: Self.watchInterval)
    }
  }

  /// The answer of `GET /live` for the service `live`, and of `GET /ready` for the server as a whole.
  private func status(of service: String) async -> Health.ServingStatus {
    switch service {
    case "live": await admin.mesh?.deadness() == nil ? .serving : .notServing
    case "", "ready", "shoal.v1.Shoal": admin.mesh.map { $0.unreadiness == nil } == true ? .serving : .notServing
    default: .serviceUnknown
    }
  }

  // MARK: Reflection

  private typealias Question = Grpc_Reflection_V1_ServerReflectionRequest
  private typealias Answer = Grpc_Reflection_V1_ServerReflectionResponse

  @Sendable private func reflect(_ request: StreamingServerRequest<Question>, _ writer: RPCWriter<Answer>)
    async throws
  {
    for try await question in request.messages { try await writer.write(try Self.answer(question)) }
  }

  private static func answer(_ question: Question) throws -> Answer {
    var answer = Answer()
    (answer.validHost, answer.originalRequest) = (question.host, question)
    let found: Google_Protobuf_FileDescriptorProto?
    switch question.messageRequest {
    case .listServices:
      answer.listServicesResponse.service = files.flatMap { file in
        file.service.map { service in .with { $0.name = "\(file.package).\(service.name)" } }
      }
      return answer
    case .fileByFilename(let name): found = files.first { $0.name == name }
    case .fileContainingSymbol(let symbol):
      found = files.first { file in
        (file.service.map(\.name) + file.messageType.map(\.name) + file.enumType.map(\.name))
          .contains { "\(symbol).".hasPrefix("\(file.package).\($0).") }
      }
    // The other questions are about extensions, and there are none.
    case nil: found = nil
    }
    if let found {
      answer.fileDescriptorResponse.fileDescriptorProto = [try found.serializedBytes()]
    } else {
      answer.errorResponse.errorCode = Int32(RPCError.Code.notFound.rawValue)
      answer.errorResponse.errorMessage = "There is no such file, symbol or extension."
    }
    return answer
  }
}
#endif
