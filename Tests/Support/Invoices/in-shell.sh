#!/bin/bash
# Writes invoices with consecutive numbers, by commands of shoal. InvoiceTests.swift starts it beside other programs.
#
#   in-shell.sh HOST...    asks the agents on these hosts; SHOAL_TOKEN_FILE has their token
set -euo pipefail

hosts=("$@")

# try COMMAND...: runs a command with one agent after the other, until it succeeds.
try() {
  local host
  while :; do
    for host in $(shuf --echo "${hosts[@]}"); do SHOAL_ADMIN=$host:7947 "$@" && return; done
  done
}

# Under the lock, this script runs once more, with a token.
if [ -z "${SHOAL_TOKEN:-}" ]; then
  read -r < <(shoal listen --admin "$1:7947" --topic office --order latest)
  until [ -e shell.seen ]; do try shoal lock invoices --lease 10 --wait 20 -- "$0" "$@"; done
  exit
fi

echo "$SHOAL_TOKEN begins" >> book
# A heading, and a line for each entry.
entries=$(try shoal entries invoices)
if [[ $entries == *closed* ]]; then
  awk 'NR > 1 { print $1 }' <<< "$entries" > shell.new
  echo "$SHOAL_TOKEN closed" >> book
  mv shell.new shell.seen
else
  key=$(printf '%05d-shell' "$(wc --lines <<< "$entries")")
  try shoal set invoices "$key" "$SHOAL_TOKEN"
  echo "$SHOAL_TOKEN $key" >> book
fi
