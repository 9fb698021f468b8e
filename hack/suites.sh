#!/usr/bin/env bash
# Usage: hack/suites.sh target|kind|needs|stages|description [PATTERN]
# Prints a column of hack/test-suites.txt, for the rows whose whole target or kind matches the regular expression.
awk -F ' *[|] *' -v column="$1" -v pattern="^(${2:-.*})\$" '
  BEGIN { n = split("target kind needs stages description", names, " "); for (i = 1; i <= n; i++) number[names[i]] = i }
  /^test/ && ($1 ~ pattern || $2 ~ pattern) { print $number[column] }' "$(dirname "$0")/test-suites.txt"
