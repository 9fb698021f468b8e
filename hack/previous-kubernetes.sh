#!/usr/bin/env bash
# Copies conda-forge's servers of the Kubernetes minor version before the lab's to bin/packages/previous.
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/packaged.sh"

download=yes
minor="$(program_version kube-apiserver "$BIN/controlplane/kube-apiserver" | cut -d. -f2)"
mkdir -p "$BIN/packages/previous"
for name in kube-apiserver kube-controller-manager; do
  file="$(obtain_program "$name" "1.$((minor - 1))" "1.$minor")" ||
    fail "$name 1.$((minor - 1)) is missing: put it on the PATH, or install micromamba"
  cp "$file" "$BIN/packages/previous/"
  ln -sfn "$file" "$BIN/.previous-$name" # the test runner watches links
done
