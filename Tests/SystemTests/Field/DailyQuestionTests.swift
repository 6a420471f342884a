import Foundation
import Programs
import Testing

extension FieldTests {
  /// What an operator asks of stores, locks and jobs, by the command line and by curl.
  @Suite struct DailyQuestionTests {
    /// Runs a script beside `shoal agent --dev`. Each line that fails ends it.
    private func withDevelopmentAgent(_ script: String) async throws {
      try await FieldNetwork.run { network in
        try network.addMachine("n1", "10.77.0.1")
        let start = #"""
          trap 'echo "failed: $BASH_COMMAND"' ERR
          shoal agent --dev & agent=$!
          trap 'kill $agent' EXIT
          until shoal members >/dev/null 2>&1; do kill -0 $agent; sleep 0.1; done
          ask() { curl -sS -H "Authorization: Bearer $(cat ~/.local/state/shoal/admin-7947.token)" "${@:2}" "http://127.0.0.1:7947/v1/$1"; }
          status() { ask "$@" -o /dev/null -w '%{http_code}'; }

          """#
        try network.startScript(start + script, on: "n1", as: "script")
        try #require(try await network.ending(of: "script") == .success)
      }
    }

    @Test("an agent with --dev has stores, listens only on loopback, and leaves no data behind")
    func development() async throws {
      try await withDevelopmentAgent(
        #"""
        shoal set settings colour blue
        [ "$(shoal get settings colour)" = blue ]
        shoal status
        [ -z "$(ss -Hltun | grep -v ' 127.0.0.1:')" ]
        [ "$(find ~ -type f)" = ~/.local/state/shoal/admin-7947.token ]
        for option in --seed=10.77.0.2 --data-dir=data --role=worker --expected-size=3; do
          shoal agent --dev $option 2>errors || [ $? = 64 ]
          grep -q 'runs alone' errors
        done
        """#)
    }

    @Test("stores and topics are listed, values are read by prefix, and keys have slashes")
    func lists() async throws {
      try await withDevelopmentAgent(
        #"""
        [ "$(shoal stores)" = "No store has entries." ]
        ask stores/settings/entries/app/db/host -X PUT -d db-1
        printf '\377\033' | shoal set settings app/logo
        shoal set settings other 1
        [ "$(shoal get settings app/db/host)" = db-1 ]
        [ "$(ask stores/settings/entries/app%2Fdb/host)" = db-1 ]
        [ "$(ask placement/app/db/host | jq -r .key)" = app/db/host ]
        [ "$(ask stores/settings/entries/other/)" = 1 ]
        [ "$(status stores//settings/entries/settings)" = 404 ]
        for key in app/db/ app//db /app/db /app app//; do [ "$(status stores/settings/entries/$key -X PUT -d 1)" = 400 ]; done
        [ "$(curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:7947/v1/stores/settings/entries/app/db/host)" = 401 ]
        [ "$(ask 'stores/settings/entries?under=app/&values=true' | jq -c '[.entries[] | .text // .base64]')" = '["db-1","/xs="]' ]
        [ "$(ask stores/settings/entries | jq '[.entries[].text] | any')" = false ]
        [ "$(shoal entries settings --under app/ --values | awk '{ print $NF }' | paste -s)" = "$(printf 'VALUE\tdb-1\t%s' '\xff\x1b')" ]
        ask stores/settings/entries/app/db/host -X DELETE
        [ "$(shoal stores --json | jq -c .stores)" = '[{"bytes":16,"entries":2,"name":"settings"}]' ]
        for topic in orders mail gone; do ask topics/$topic/publications -d 1; done
        ask topics/gone -X DELETE
        for path in topics//mail topics/mail// topics/mail//consumers/c locks//app jobs/s//1; do
          [ "$(status $path -X DELETE)" = 400 ]
        done
        for path in /topics/mail topics/mail/; do [ "$(status $path)" = 200 ]; done
        [ "$(shoal topics | paste -s -d ' ')" = "mail orders" ]
        """#)
    }

    @Test("a lock's holder is named, and a job's lease is renewed")
    func holders() async throws {
      try await withDevelopmentAgent(
        #"""
        [ "$(shoal locks)" = "No lock is held." ]
        [ "$(status locks/deploy)" = 404 ]
        shoal lock deploy -- sh -c 'until [ -e done ]; do sleep 0.1; done' secret & holder=$!
        until shoal locks | grep "^deploy  *dev  *20.*Z .* sh, pid $holder of uid"; do kill -0 $holder; sleep 0.1; done
        until shoal lock deploy --wait 0 -- true 2>&1 | grep "through dev by sh, pid $holder"; do kill -0 $holder; done
        [ -z "$(shoal locks | grep secret)" ]
        touch done
        wait $holder
        ask locks/report -X PUT -H 'Shoal-Holder: Zoë <b>'
        [ "$(ask locks/report | jq -r .holder)" = 'Zoë <b>' ]
        [ "$(ask locks/report | jq '.since / 1000 - now | fabs < 600')" = true ]

        ask jobs/mail/welcome -X PUT -d '{"to": 7}'
        first=$(ask 'jobs/mail/take?wait=30' -X POST | grep -o '"token":[0-9]*' | cut -d: -f2)
        next=$(ask "jobs/mail/welcome/renew?token=$first&lease=600" -X POST | tr -dc 0-9)
        [ "$(ask stores/jobs.mail/entries | jq '.entries[0].timeLeft > 60')" = true ]
        [ "$(status "jobs/mail/welcome/renew?token=$first" -X POST)" = 409 ]
        [ "$(status "jobs/mail/welcome/done?token=$next" -X POST)" = 204 ]
        curl -s http://127.0.0.1:7947/metrics >metrics
        grep -x 'shoal_job_seconds_count 1.0' metrics
        grep -x 'shoal_job_errors_total{reason="lost"} 1.0' metrics
        grep -x 'shoal_http_request_errors_total{kind="call",reason="client"} 2.0' metrics
        """#)
    }
  }
}
