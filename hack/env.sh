# shellcheck shell=bash
# What every script of hack/ shares: where the checkout is, where built tools are cached, and how to say things.
set -euo pipefail

ROOT="$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)"
# Heavy tools (the control plane, the linter, the generators) are built once and kept outside the checkout, named for the exact
# sources they came from, so that a clean clone finds them again.
TOOL_CACHE="${QUORATE_TOOL_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quorate/tools}"
BIN="$ROOT/bin"
# As in the Makefile: one way to compile, so that the packages of others are compiled once.
export CGO_ENABLED="${CGO_ENABLED:-0}" GOFLAGS="${GOFLAGS:--trimpath -tags=grpcnotrace,gomailnotpl -gcflags=all=-dwarf=false}"
VERSION="${VERSION:-$("$ROOT/hack/version.sh")}"
export VERSION

say() { printf '==> %s\n' "$*"; }
fail() {
  printf 'error: %s\n' "$*" >&2
  exit 1
}

require_go() {
  command -v go >/dev/null ||
    fail "Go is not installed: install Go $(sed -n 's/^go //p' "$ROOT/go.mod") or newer and put it on the PATH"
}

# The exit code of a script that lacks root, a kernel feature or apt. make demo and make test then do what they can without.
UNFIT=3

# find_root: sets as_root to the prefix that runs a command as root, or fails. Child scripts inherit a refusal, so that sudo
# asks for its password only once.
find_root() {
  as_root=()
  [ "$(id -u)" -ne 0 ] || return 0
  if [ -n "${QUORATE_NO_SUDO:-}" ] || ! command -v sudo >/dev/null || ! sudo true; then
    export QUORATE_NO_SUDO=1
    return 1
  fi
  as_root=(sudo -E env "PATH=$PATH")
}

# together FIRST SECOND: runs two commands at once. A background job would ignore Ctrl-C, but a pipeline does not.
together() { eval "$1" >&3 3>&- | eval "$2"; } 3>&1

# unpack_debian PACKAGE: unpacks a package into $TOOL_CACHE/debian/PACKAGE. That needs no root and starts no service.
unpack_debian() (
  out="$TOOL_CACHE/debian/$1"
  [ ! -d "$out" ] || exit 0
  command -v apt-get >/dev/null || exit 1
  say "unpacking Debian's package $1 (once; kept in $TOOL_CACHE)"
  mkdir -p "$out.$$/lists/partial" && cd "$out.$$" || exit 1
  trap 'rm -rf "$out.$$"' EXIT
  # The machine's package lists may be missing or outdated, and only root could update them.
  own_lists=(-o "Dir::State::lists=$PWD/lists" -o "Dir::Cache=$PWD")
  download() { apt-get download "$1" || { apt-get "${own_lists[@]}" update && apt-get "${own_lists[@]}" download "$1"; }; }
  download "$1" >log 2>&1 || { tail -n 5 log >&2 && exit 1; }
  dpkg-deb -x ./*.deb files && mv -T files "$out"
)

# free_space DIRECTORY: prints the free MiB and the mount point of the file system that holds, or would hold, the directory.
free_space() {
  local directory=$1
  while [ ! -e "$directory" ]; do directory="$(dirname "$directory")"; done
  df -Pm "$directory" | awk 'NR == 2 { print $4, $6 }'
}

# build_programs VERSION OUTPUT PACKAGE...: compiles the project's programs. The agent has a tag of its own, which leaves
# out Kubernetes' core types (pkg/overview/story.go). The demo's other programs share the tag, so that one build makes all.
build_programs() {
  local flags=(-ldflags "-s -w -X github.com/quorate/quorate/pkg/version.Version=$1" -o "$2") all package tagged=() others=()
  all="${*:3}"
  for package in ${all/.\/cmd\/.../$(dirname ./cmd/*/main.go)}; do
    if [[ $package =~ /(agent|lab|manager|onhost|visits)$ ]]; then tagged+=("$package"); else others+=("$package"); fi
  done
  [ "${#tagged[@]}" = 0 ] || go_build "${flags[@]}" -tags grpcnotrace,gomailnotpl,quorateagent "${tagged[@]}" || return
  [ "${#others[@]}" = 0 ] || go_build "${flags[@]}" "${others[@]}"
}

# go_build ARGUMENT...: go build, with a line of progress every 15 seconds.
go_build() {
  local line modules=0 packages=0 began=$SECONDS shown=$SECONDS
  # The compiler runs faster when it collects garbage less often.
  GOGC="${GOGC:-400}" GOMEMLIMIT="${GOMEMLIMIT:-1GiB}" go build -v "$@" 2>&1 | while IFS= read -r line; do
    case "$line" in
      "go: downloading "*) modules=$((modules + 1)) ;;
      *[[:space:]:]*) printf '%s\n' "$line" >&2 ;;
      *) packages=$((packages + 1)) ;;
    esac
    if ((SECONDS - shown >= 15)); then
      shown=$SECONDS
      printf '    %4d s: %d modules downloaded, %d packages compiled\n' "$((SECONDS - began))" "$modules" "$packages"
    fi
  done
}

# tool_path MODULE_DIR PACKAGE NAME LDFLAGS: prints where build_tool keeps its result.
tool_path() {
  local key
  key="$( (go version; cat "$1"/go.mod "$1"/go.sum; cat "$1/$2"/*.go 2>/dev/null || true; echo "$4") | sha256sum | cut -c1-16)"
  echo "$TOOL_CACHE/$key/$3"
}

# build_tool MODULE_DIR PACKAGE NAME [LDFLAGS]: builds a command of one of hack's modules into the cache, unless it is there, and
# links it as bin/NAME.
build_tool() {
  local dir="$1" pkg="$2" name="$3" ldflags="${4:--s -w}" out
  out="$(tool_path "$dir" "$pkg" "$name" "$ldflags")"
  if [ ! -x "$out" ]; then
    say "building $name (once; kept in $TOOL_CACHE)"
    mkdir -p "$(dirname "$out")"
    # Many commits share the result, so it must not name one of them.
    (cd "$dir" && CGO_ENABLED=0 go_build -trimpath -buildvcs=false -ldflags "$ldflags" -o "$out.tmp.$$" "$pkg") ||
      fail "cannot build $name from $dir: see the messages above (is the Go module proxy reachable?)"
    mv "$out.tmp.$$" "$out"
  fi
  mkdir -p "$(dirname "$BIN/$name")"
  ln -sfn "$out" "$BIN/$name"
}

# checksums DIRECTORY: prints the contents of SHA256SUMS for a directory of artifacts.
checksums() (cd "$1" && LC_ALL=C && GLOBIGNORE=SHA256SUMS:SHA256SUMS.sig && sha256sum -- *)

# shard [I N]: prints every Nth line, starting with the Ith.
shard() { sed -n "${1:-1}~${2:-1}p"; }

check_install() {
  [[ ${INSTALL:-} =~ ^(helm|standalone)?$ ]] ||
    fail "INSTALL=$INSTALL is not known: use INSTALL=helm or INSTALL=standalone"
}
