#!/usr/bin/env bash
# Prints the version of this checkout, from pkg/version/VERSION. It reads no git tags, because a clone may have none.
# Between releases it adds the number of commits and the commit, so that later builds sort later.
set -euo pipefail
cd "$(dirname "$0")/.."

# Naming the repository lets root read another user's clone, and keeps git from finding one above a source archive.
git() { command git --git-dir=.git --no-optional-locks "$@"; }

version="$(<pkg/version/VERSION)"
if commit="$(git rev-parse --verify HEAD 2>/dev/null)"; then
  [[ $version != *-dev ]] || version+=".$(git rev-list --count HEAD).g${commit:0:8}"
  [ -z "$(git status --porcelain --untracked-files=no)" ] || version+=-dirty
fi
echo "$version"
