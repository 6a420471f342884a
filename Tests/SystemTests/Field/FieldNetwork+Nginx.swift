import Foundation

extension FieldNetwork {
  /// Starts nginx on a machine.
  ///
  /// - Parameters:
  ///   - http: the content of its `http` block.
  ///   - reloads: whether `nginx -s reload` must work, which needs a master process.
  func startNginx(_ http: String, on machine: String, reloads: Bool = false) throws {
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \(folder)/\($0);" }
    try """
    user root; daemon off; master_process \(reloads ? "on" : "off"); pid \(folder)/pid; error_log \(folder)/nginx.log; events {}
    http { access_log off; \(folders.joined(separator: " ")) \(http) }
    """.write(toFile: "\(folder)/nginx.conf", atomically: true, encoding: .utf8)
    try start(["nginx", "-c", "\(folder)/nginx.conf"], on: machine, as: "nginx")
  }
}
