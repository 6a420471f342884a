import Foundation
import Programs
import Testing

extension FieldTests {
  /// The procedures of KUBERNETES.md, with agents that have the variables of `packaging/kubernetes.yaml`.
  ///
  /// Scripts stand in for `kubectl` and the kubelet. `.ci/try-kubernetes` gives the manifest to Kubernetes itself.
  @Suite struct KubernetesProcedureTests {
    private static let servers = ["shoal-0", "shoal-1", "shoal-2"]
    private static let workers = ["worker-a", "worker-b"]

    /// Runs a pod's agent while the file `running` exists. The file `hosts` stands in for the headless service.
    private static let kubelet = """
      cd; echo $$ > kubelet
      while true; do
        until [ -e running ]; do sleep 0.05; done
        if [ -e unclaimed ]; then rm -rf unclaimed volume; fi
        mkdir -p volume
        unshare --mount --uts bash -ec 'mount --bind ../hosts /etc/hosts; hostname "$(basename ~)"; . ./variables; exec shoal agent' &
        echo $! > pid
        wait $! || true
      done
      """

    /// The commands of `kubectl` that the page uses. Any other one fails.
    private static let kubectl = #"""
      kubectl() {
        [ "$2" != -i ] || set -- "$1" "${@:3}"
        case "$1 $2" in
          'create secret') for pair in "${@:5}"; do pair=${pair#--from-literal=}; echo "${pair#*=}" > "${pair%%=*}"; done ;;
          'apply -f') for pod in */variables; do touch "${pod%/*}/running"; done ;;
          'exec '*) (HOME=$PWD/$2; cd; . ./variables; nsenter --target "$(cat kubelet)" --net "${@:4}") ;;
          'delete pvc') touch "${3#state-}/unclaimed" ;;
          'delete pod') id=$(cat "$3/pid"); kill "$id"; tail -s 0.05 --pid "$id" -f /dev/null ;;
          'patch statefulset' | 'set image') ;;
          *) return 1 ;;
        esac
      }
      """#

    /// Returns a script that exports the variables of a list in YAML. The pod's folders are below its home.
    private static func exports(of yaml: some StringProtocol) -> String {
      String(yaml).matches(of: /\{name: (\w+), value: "?(.+?)"?\}/).map { variable in
        let value = variable.2.replacing("$(POD_IP)", with: "$POD_IP").replacing("/var/lib/shoal", with: "$HOME/volume")
          .replacing("/etc/shoal", with: "$HOME/..")
        return "export \(variable.1)=\"\(value)\"\n"
      }.joined()
    }

    /// Adds a machine for each pod, and one for the operator. No agent runs before `kubectl apply`.
    private func addPods(to network: FieldNetwork) throws {
      let manifest = try String(contentsOfFile: "\(FieldNetwork.project)/packaging/kubernetes.yaml", encoding: .utf8)
        .components(separatedBy: "kind: Deployment")
      let stores = try #require(try Procedure("Set up", in: "KUBERNETES").steps.first?.settings)
      var hosts = ""
      for (number, pod) in (Self.servers + Self.workers).enumerated() {
        let (address, isServer) = ("10.0.0.\(number + 5)", Self.servers.contains(pod))
        if isServer { hosts += "\(address) \(pod).shoal shoal\n" }
        try network.addMachine(pod, address)
        try network.on(pod, "mkdir \(network.folder)/\(pod)")
        // Only a server's volume is writable, so the other folders cannot be created here.
        let variables = """
          export SHOAL_KEY=$(cat ../key) TMPDIR=/dev/null/tmp XDG_STATE_HOME=\(isServer ? "$HOME/volume" : "/dev/null/state")
          POD_IP=\(address)
          \(Self.exports(of: isServer ? manifest[0] + stores : manifest[1]))
          """
        try variables.write(toFile: "\(network.folder)/\(pod)/variables", atomically: true, encoding: .utf8)
        try network.startScript(Self.kubelet, on: pod, as: pod)
      }
      try hosts.write(toFile: "\(network.folder)/hosts", atomically: true, encoding: .utf8)
      try network.addMachine("operator")
    }

    @Test("pods with the manifest's settings form a cluster, restart, lose a volume, and are backed up and restored")
    func procedures() async throws {
      try await FieldNetwork.run { network in
        func run(_ script: String) async throws -> FieldNetwork.Answer {
          try network.startScript("\(Self.kubectl)\n\(script)", on: "operator", as: "script")
          let isSuccess = try await network.ending(of: "script") == .success
          return FieldNetwork.Answer(isSuccess: isSuccess, text: network.log(of: "script"))
        }
        func perform(_ heading: String, prepare: (inout Procedure.Step) async throws -> Void = { _ in }) async throws {
          try await Procedure(heading, in: "KUBERNETES").perform(prepare: prepare) { step, _ in
            try await run(step.script)
          }
        }
        /// Waits until these pods are the living members of one healthy cluster.
        func awaitHealth(of pods: [String]) async throws {
          let check = "kubectl exec $pod -- shoal status | grep 'healthy: All \(pods.count) members'"
          let script =
            "for pod in \(pods.joined(separator: " ")); do until \(check); do [ $SECONDS -lt 90 ]; sleep 0.2; done; done"
          let answer = try await run(script)
          try #require(answer.isSuccess, "\(answer.text)")
        }
        let all = Self.servers + Self.workers
        try addPods(to: network)
        try await perform("Set up")
        #expect(try await run("for key in a b; do kubectl exec shoal-1 -- shoal set box $key Grüße; done").isSuccess)
        try await perform("Restart and upgrade") { step in
          // Each pod takes 8 s, and `ProcedureTests` has a whole rolling restart.
          step.script.replace(" shoal-1 shoal-0;", with: ";")
          step.output = step.output?.components(separatedBy: "…").first
        }
        try await awaitHealth(of: all)
        try await perform("Replace a server's volume")
        try await awaitHealth(of: all)
        try await perform("Back up and restore") { step in
          guard step.number == 2 else { return }
          // The page asks for an empty cluster, without workers.
          let emptied = try await run(
            """
            rm */running; ids=$(cat */pid); kill -KILL $ids; for id in $ids; do tail -s 0.05 --pid $id -f /dev/null; done
            for pod in shoal-?; do kubectl delete pvc state-$pod; touch $pod/running; done
            """)
          try #require(emptied.isSuccess, "\(emptied.text)")
          try await awaitHealth(of: Self.servers)
        }
        #expect(try await run("kubectl exec shoal-2 -- shoal get box b").text == "Grüße")
      }
    }
  }
}
