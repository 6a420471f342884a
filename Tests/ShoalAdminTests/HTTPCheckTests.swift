import ShoalAdmin
import Testing

/// How a check reads a response, and where a redirect leads it.
struct HTTPCheckTests {
  /// Reads a response whole and byte by byte. Returns its status and body, or the failure.
  private func outcome(of text: String, closes: Bool) -> String {
    let outcomes = [[Array(text.utf8)], text.utf8.map { [$0] }].map { parts in
      var response = CheckResponse()
      do throws(CheckResponse.Failure) {
        for part in parts { try response.receive(part) }
        if closes { try response.close() }
      } catch { return "\(error)" }
      return response.isComplete ? "\(response.status) \(String(decoding: response.body, as: UTF8.self))" : "waits"
    }
    #expect(outcomes[0] == outcomes[1])
    return outcomes[0]
  }

  @Test(
    "a response counts once it is complete, in every form that curl takes",
    arguments: [
      ("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok and more", "200 ok"),
      ("HTTP/1.1 200 OK\nContent-Length: 2\n\nok", "200 ok"),
      ("HTTP/1.1 200\r\nA: b\r\n folded\r\nContent-Length: 2\r\ncontent-length: 2, 2\r\n\r\nok", "200 ok"),
      ("HTTP/1.1 103 Hints\r\nContent-Length: 9\r\n\r\nHTTP/1.1 503 No\r\nContent-Length: 0\r\n\r\n", "503 "),
      ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1;x=y\r\no\r\n1\r\nk\r\n0\r\n", "200 ok"),
      ("\r\nHTTP/1.1 204 Empty\r\n\r\n", "204 "), ("HTTP/1.1 304 Same\r\nContent-Length: 9\r\n\r\n", "304 "),
      ("HTTP/1.0 200 OK\r\n\r\nok", "waits"), ("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok", "waits"),
      ("SSH-2.0-OpenSSH\r\n", "notHTTP"), ("HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n", "notHTTP"),
      ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\n", "notHTTP"),
    ])
  func open(text: String, expected: String) { #expect(outcome(of: text, closes: false) == expected) }

  @Test(
    "the end of the connection completes only a response without a length",
    arguments: [
      ("HTTP/1.0 200 OK\r\n\r\nok", "200 ok"), ("HTTP/1.1 200 OK\n", "200 "), ("", "unanswered"), ("ok", "notHTTP"),
      ("HTTP/1.1 100 Continue\r\n", "brokenOff"), ("HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok", "brokenOff"),
      ("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n", "brokenOff"),
    ])
  func closed(text: String, expected: String) { #expect(outcome(of: text, closes: true) == expected) }

  @Test("without a name of its own, the header Host has the URL's host and port, as in release 0.6")
  func authority() {
    let urls = ["http://127.0.0.1/", "https://[::1]/", "http://localhost:8080/"]
    #expect(urls.map { CheckedPage(url: $0)?.authority } == ["127.0.0.1:80", "[::1]:443", "localhost:8080"])
  }

  @Test("an endless body is complete after 10 KiB, and endless headers fail")
  func endless() {
    let long = String(repeating: "x", count: 400_000)
    #expect(outcome(of: "HTTP/1.1 200 OK\r\n\r\n\(long)", closes: false) == "200 \(long.prefix(10_240))")
    #expect(outcome(of: "HTTP/1.1 200 OK\r\nA: \(long)", closes: false) == "longHeaders")
  }

  @Test(
    "a redirect stays at the checked address, or is not followed",
    arguments: [
      ("/health/", "127.0.0.1:8080 shop.example:8080 /health/"),
      ("up?a=b", "127.0.0.1:8080 shop.example:8080 /app/up?a=b"),
      ("https://SHOP.example/health", "127.0.0.1:443 shop.example /health"),
      ("http://127.0.0.1:81", "127.0.0.1:81 shop.example:81 /"), ("//other.example/", nil),
      ("http://shop.example@other.example/", nil), ("ftp://shop.example/", nil),
    ] as [(String, String?)])
  func redirects(location: String, expected: String?) throws {
    var page = try #require(CheckedPage(url: "http://127.0.0.1:8080/app/health"))
    page.name = "shop.example"
    #expect(page.redirected(to: location).map { "\($0.address) \($0.authority) \($0.target)" } == expected)
  }
}
