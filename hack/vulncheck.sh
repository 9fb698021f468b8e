#!/usr/bin/env bash
# Checks the shipped programs, including etcd and kube-apiserver, for known vulnerabilities in code that they can reach.
# VULNDB names another database than Go's, such as file:///srv/vulndb.
. "$(dirname "$0")/env.sh"
cd "$ROOT"

accepted=hack/accepted-vulnerabilities.txt
found=()

# scan MODULE_DIR PACKAGES: only govulncheck's text format has an exit code for findings, 3.
scan() {
  local report ids id status=0
  say "scanning $2 in $1"
  report="$("$BIN/govulncheck" -C "$1" ${VULNDB:+-db "$VULNDB"} "$2")" || status=$?
  echo "$report"
  [ "$status" -ne 0 ] || return 0
  ids="$(sed -n 's/^Vulnerability #[0-9]*: //p' <<<"$report")"
  [[ $status -eq 3 && -n $ids ]] || fail "govulncheck could not scan $2 in $1 (exit code $status): see above"
  for id in $ids; do
    grep -E "^$id +\S" $accepted || found+=("$id")
  done
}

# govulncheck would take any directory for a database without entries.
[[ ${VULNDB:-} != file://* || -s ${VULNDB#file://}/index/modules.json ]] ||
  fail "VULNDB=$VULNDB has no index/modules.json: name a copy of Go's vulnerability database"
build_tool "$ROOT/hack/govulncheck" golang.org/x/vuln/cmd/govulncheck govulncheck
scan . ./cmd/...
scan hack/controlplane ./standalone
[ ${#found[@]} -eq 0 ] || fail "affected by ${found[*]}: update Go or the module, or give a reason in $accepted"
