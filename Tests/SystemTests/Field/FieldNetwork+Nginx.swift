import Foundation

extension FieldNetwork {
  /// Starts nginx on a machine.
  ///
  /// - Parameter http: the content of its `http` block.
  func startNginx(_ http: String, on machine: String) throws {
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map { "\($0)_temp_path \(folder)/\($0);" }
    try """
    user root; daemon off; master_process off; pid \(folder)/pid; error_log \(folder)/nginx.log; events {}
    http { access_log off; \(folders.joined(separator: " ")) \(http) }
    """.write(toFile: "\(folder)/nginx.conf", atomically: true, encoding: .utf8)
    try start(["nginx", "-c", "\(folder)/nginx.conf"], on: machine, as: "nginx")
  }
}
