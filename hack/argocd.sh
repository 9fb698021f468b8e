#!/usr/bin/env bash
# Puts argocd into bin/, for the GitOps tests. The one program is also Argo CD's controller and repository server.
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/packaged.sh"

[ ! -x "$BIN/argocd" ] || exit 0
if ! program=$(command -v argocd); then
  unpack_conda argocd-cli 3.4 4 || fail "argocd is missing, and Debian has none: put version 3 on the PATH, or install micromamba"
  program=$TOOL_CACHE/conda/argocd-cli-3.4-4/bin/argocd
fi
install -D "$program" "$BIN/argocd" # the lab's hosts could not follow a link
ln -sfn "$program" "$BIN/.argocd" # the test runner watches links
