import Foundation
import Shoal
import ShoalAdmin
import MeshTestSupport
import Testing

/// Addresses of collectors of telemetry.
struct CollectorAddressTests {
  @Test("what is no address of a collector is refused", arguments: ["", "127.0.0.1:4318", "ftp://a", "http://"])
  func wrongEndpoint(text: String) {
    let error = #expect(throws: AdminError.self) { try OTLPExporter(endpoint: text, logger: LogLines().logger) }
    #expect(error?.message.contains("http://127.0.0.1:4318") == true)
  }
}
