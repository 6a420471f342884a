#!/bin/bash
# Writes invoices with consecutive numbers, over the HTTP API. InvoiceTests.swift starts it beside other programs.
#
#   over-http.sh HOST...    asks the agents on these hosts; SHOAL_TOKEN_FILE has their token
set -euo pipefail

hosts=("$@")
header="Authorization: Bearer $(cat "$SHOAL_TOKEN_FILE")"

# ask METHOD PATH [OPTION...]: asks one agent after the other, until one answers, and prints the answer. All requests
# here may be made twice.
ask() {
  local host answer
  while :; do
    for host in $(shuf --echo "${hosts[@]}"); do
      answer=$(curl --silent --max-time 30 --request "$1" --header "$header" --write-out '\n%{http_code}' "${@:3}" \
        "http://$host:7947/v1/$2") || continue
      case ${answer##*$'\n'} in
        2??) echo "${answer%$'\n'*}" && return ;;
        # An agent that was killed before it could answer has released the lock already.
        409) return ;;
        # Another program has the lock, the agent has not joined yet, or a key has no owner for a moment.
        423 | 503 | 504) ;;
        *) echo "$1 $2: $answer" >&2 && exit 1 ;;
      esac
    done
  done
}

# The agent sends an empty line now and then.
while read -r line && [ -z "$line" ]; do :; done < <(
  curl --silent --no-buffer --request POST --header "$header" "http://$1:7947/v1/listen?topic=office&order=latest"
)
while :; do
  token=$(ask PUT "locks/invoices?wait=20" | jq .token)
  echo "$token begins" >> book
  keys=$(ask GET stores/invoices/entries | jq --raw-output '.entries[].key')
  case $keys in *closed*) break ;; esac
  key=$(printf '%05d-curl' $(($(wc --words <<< "$keys") + 1)))
  ask PUT "stores/invoices/entries/$key" --data "$token"
  echo "$token $key" >> book
  ask DELETE "locks/invoices?token=$token"
done

while read -r line && [[ $line != *'"kind":"complete"'* ]]; do echo "$line"; done < <(
  curl --silent --no-buffer --header "$header" "http://$1:7947/v1/stores/invoices/changes"
) | sed --quiet 's/^data: //p' | jq --raw-output .key > curl.new
echo "$token closed" >> book
mv curl.new curl.seen
ask DELETE "locks/invoices?token=$token"
