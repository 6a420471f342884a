import Foundation
import Programs

/// Headless Chromium, which a test uses as a person does. The program chromedriver controls it by WebDriver, a protocol of JSON over HTTP.
///
/// Only programs inside a network namespace reach a browser there, so a `FieldMachine` carries the requests.
final class Browser {
  private let network: FieldNetwork
  private let machine: String?
  private let relay: FieldMachine
  /// The port of chromedriver, or 0 before it listens.
  private var port = 0
  /// The path of the browser at chromedriver.
  private var session = ""

  private init(on machine: String?, in network: FieldNetwork) throws {
    relay = try machine.map(network.machine) ?? FieldMachine(entering: [])
    self.machine = machine
    self.network = network
  }

  /// Starts a browser, which ends when nothing refers to it any more.
  ///
  /// - Parameter machine: the machine in the network to run it on. With nil, it runs outside of the network, beside the test.
  static func start(on machine: String? = nil, in network: FieldNetwork) async throws -> Browser {
    let browser = try Browser(on: machine, in: network)
    let folders = "HOME=\(network.folder) TMPDIR=\(network.folder)"
    // With port 0, chromedriver takes a free IPv6 port, and exits if the same IPv4 port is in use. The ports below are
    // outside of the ephemeral range. Status 1 means that another browser has the port.
    // If the test crashes, the browser ends after ten minutes.
    let driver = "\(folders) timeout 600 chromedriver --port=$port; [ $? = 1 ] || break"
    let log = "\(network.folder)/browser.log"
    _ = browser.succeeds("exec > \(log) 2>&1; for port in $(seq 9515 9534); do \(driver); done &")
    try await network.until("chromedriver listens") {
      let port = network.log(of: "browser").firstMatch(of: /successfully on port (\d+)\./)?.output.1
      browser.port = port.flatMap { Int($0) } ?? 0
      return port != nil
    }
    let options = ["args": ["--headless=new", "--no-sandbox", "--disable-gpu", "--window-size=1440,900"]]
    let answer = try browser.send("session", ["capabilities": ["alwaysMatch": ["goog:chromeOptions": options]]])
    let session = try JSONDecoder().decode(Answer<NewSession>.self, from: answer).value
    browser.session = "/session/\(session.sessionId)"
    return browser
  }

  deinit { _ = try? relay.send(.init(port: port, path: "/shutdown", seconds: 10)) }

  // MARK: Pages

  /// Opens a page and waits until it has loaded.
  func open(_ url: String) throws { try send("url", ["url": url]) }

  /// Gives pages the screen of a phone.
  func usePhone() throws {
    let screen: [String: Any] = ["width": 360, "height": 740, "deviceScaleFactor": 2, "mobile": true]
    try send("goog/cdp/execute", ["cmd": "Emulation.setDeviceMetricsOverride", "params": screen])
  }

  /// Runs a script in each page that is opened later, before the scripts of the page.
  func runFirst(_ script: String) throws {
    // The braces keep the names of this script apart from those of the page.
    let parameters = ["source": "{ \(script) }"]
    try send("goog/cdp/execute", ["cmd": "Page.addScriptToEvaluateOnNewDocument", "params": parameters])
  }

  /// Runs the body of a JavaScript function in the page. Returns its result, or that of the promise it returns.
  func run<Value: Decodable>(_ script: String) throws -> Value {
    let answer = try send("execute/sync", ["script": script, "args": [String]()])
    return try JSONDecoder().decode(Answer<Value>.self, from: answer).value
  }

  /// Waits until a JavaScript expression is true in the page.
  func until(_ expression: String) async throws {
    try await wait(until: expression) { try run("return Boolean(\(expression))") }
  }

  /// Waits until the element with this CSS selector shows a text.
  func until(_ selector: String, says text: String) async throws {
    try await until(#"document.querySelector("\#(selector)")?.innerText.includes("\#(text)")"#)
  }

  /// The errors that pages have written to the console since the last call, failed requests included.
  func consoleErrors() throws -> [String] {
    struct Entry: Decodable { let level, message: String }
    let entries = try JSONDecoder().decode(Answer<[Entry]>.self, from: try send("se/log", ["type": "browser"])).value
    return entries.filter { $0.level == "SEVERE" }.map(\.message)
  }

  // MARK: Mouse and keyboard

  /// Clicks on an element as soon as that is possible. The selector is CSS, or XPath if it begins with a slash.
  func click(_ selector: String) async throws {
    try await wait(until: "\(selector) can be clicked") { (try? use(selector, "click", [:])) != nil }
  }

  /// Clicks on the button with this text.
  func press(_ text: String) async throws { try await click("//button[normalize-space()='\(text)']") }

  /// Types into a field as soon as that is possible. A line end is the Enter key.
  func type(_ text: String, into selector: String) async throws {
    try await wait(until: "\(selector) takes text") { (try? use(selector, "value", ["text": text])) != nil }
  }

  // MARK: WebDriver

  private struct Refusal: Error, CustomStringConvertible { let description: String }

  private struct Answer<Value: Decodable>: Decodable { let value: Value }

  private struct NewSession: Decodable { let sessionId: String }

  /// Waits for a condition. If it does not come true, prints what the page shows.
  private func wait(until sentence: String, _ condition: () throws -> Bool) async throws {
    do { try await network.until(sentence, condition) } catch {
      let text = try? run("return `${document.title}\\n${document.body.innerText}`") as String
      print("--- the page:\n\(text ?? "no answer")")
      throw error
    }
  }

  /// Does something to the first element that fits a selector.
  private func use(_ selector: String, _ action: String, _ body: [String: Any]) throws {
    let kind = selector.hasPrefix("/") ? "xpath" : "css selector"
    let answer = try send("element", ["using": kind, "value": selector])
    // The identifier stands under a key that the protocol fixes.
    let element = try JSONDecoder().decode(Answer<[String: String]>.self, from: answer).value.values.joined()
    try send("element/\(element)/\(action)", body)
  }

  /// Sends a request to chromedriver.
  ///
  /// - Returns: the body of the answer, `{"value": …}`.
  @discardableResult private func send(_ path: String, _ body: [String: Any]) throws -> Data {
    let json = String(decoding: try JSONSerialization.data(withJSONObject: body), as: UTF8.self)
    let answer = try relay.send(.init(port: port, path: "\(session)/\(path)", body: json, seconds: 60))
    guard answer.status == 200 else { throw Refusal(description: "\(path): \(answer.body)") }
    return Data(answer.body.utf8)
  }

  /// Whether a shell script succeeds where the browser runs.
  private func succeeds(_ script: String) -> Bool {
    if let machine { return network.succeeds(script, on: machine) }
    // As on the machines of the network, no other variables count: a proxy would get the requests for this machine.
    let program = try? StartedProgram(
      ["/bin/sh", "-c", script], environment: ["PATH": "/usr/bin:/bin"], output: .null, errors: .null)
    return program?.wait() == .success
  }
}
