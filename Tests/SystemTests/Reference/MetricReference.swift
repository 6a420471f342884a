import Foundation

/// The table of METRICS.md, from what an agent serves to Prometheus.
enum MetricReference {
  /// Starts an agent with each feature that has metrics of its own, and prints its metrics.
  static let script = """
    cd "$HOME"
    { shoal keygen --out cluster.key && shoal ca init && shoal ca issue a --ca ca.key --out a.identity; } >&2
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=a -keyout api.key -out api.pem
    : >log
    shoal agent --bind 127.0.0.1:0 --admin 127.0.0.1:0 --key-file cluster.key --identity a.identity --ca-file ca.pub \\
      --admin-tls-cert api.pem --admin-tls-key api.key --data-dir data --copies 1 --store-limit 16 --tag role=web \\
      --check-command true --dns 127.0.0.1:0 >log 2>&1 &
    trap 'kill -KILL $!; wait; cat log >&2' EXIT
    until grep -q 'coordinator changed' log; do kill -0 $!; sleep 0.1; done
    curl -fsSk "https://$(grep -o 'control API on [0-9.:]*' log | cut -d' ' -f4)/metrics"
    """

  static func text(fromExposition text: String) -> String {
    let lines = text.split(separator: "\n")
    let rows = text.matches(of: /# HELP (\S+) (.+)\n# TYPE \S+ (\w+)/).sorted { $0.1 < $1.1 }.map { metric in
      // The `_count` of a histogram has its labels, without the bound of a bucket.
      let sample = lines.first { $0.hasPrefix("\(metric.1){") || $0.hasPrefix("\(metric.1)_count{") }
      let names = sample?.matches(of: /(\w+)="/).map(\.1)
      let labels = names.map { "{\($0.joined(separator: ","))}" }
      return ["`\(metric.1)\(labels ?? "")`", String(metric.3), String(metric.2)]
    }
    return Markdown.table(["metric", "type", "meaning"], rows)
  }
}
