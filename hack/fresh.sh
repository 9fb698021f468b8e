#!/usr/bin/env bash
# Usage: hack/fresh.sh demo|test|user...
# Runs commands as a new user would: from a clone of HEAD, in a new minimal Debian root that has only Go, git and make.
# Each argument gets a root of its own. The roots share this machine's kernel, network, package mirror and Go caches.
#   demo   make demo, which must show real failovers
#   test   make test, which must leave nothing out for a missing package
#   user   go build, go vet, go test and go install, without root
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/debian-root.sh"
cd "$ROOT"

declare -A commands=(
  [demo]='make demo | tee /tmp/demo.log; grep -q "The demo passed all its checks" /tmp/demo.log'
  [test]='CI=true make test'
  [user]='useradd --create-home --uid 59999 tester; chown -R tester /src /go/cache
    runuser -u tester -- env PATH=/usr/local/go/bin:/usr/bin:/bin bash -exc "
      go build ./...; go vet ./...; go test ./...
      go install ./cmd/kubectl-quorate; ~/go/bin/kubectl-quorate --version | grep -E \" v[0-9]\""'
)

# enter DIRECTORY GOROOT GOCACHE GOMODCACHE COMMAND...: runs in new mount and PID namespaces, so that nothing outlives it.
enter() {
  mount --bind "$1" "$1"
  cd "$1"
  mkdir -p usr/local/go go/cache go/modules old-root
  mount --bind -o ro "$2" usr/local/go
  mount --bind "$3" go/cache
  mount --bind "$4" go/modules
  mount -t proc proc proc
  mount --rbind /sys sys
  mount --rbind /dev dev
  mount -t tmpfs -o mode=755 tmpfs run
  # Labs share the machine's cgroups, so they have to share its locks too.
  mkdir -p /run/lock run/lock
  mount --bind /run/lock run/lock
  # A chroot would end for each process that joins the mount namespace of a lab's host.
  /usr/sbin/pivot_root . old-root
  hash -r
  umount --lazy /old-root
  cd /src
  "${@:5}"
}

for name; do
  [ -n "${commands[$name]:-}" ] || fail "unknown command $name: use demo, test or user"
done
git rev-parse --verify --quiet HEAD >/dev/null || fail "this needs a git clone"
[ -z "$(git status --porcelain)" ] || say "testing HEAD, without your uncommitted changes"
hack/preflight.sh test
find_root
go mod download # the unprivileged user cannot add to the module cache
settings=(HOME=/root PATH=/usr/local/go/bin:/usr/sbin:/usr/bin:/sbin:/bin GOCACHE=/go/cache GOMODCACHE=/go/modules
  GOPROXY="$(go env GOPROXY)" GOSUMDB="$(go env GOSUMDB)")
mapfile -t -O ${#settings[@]} settings < <(env | grep -iE '^(https?|no)_proxy=')

work="$(mktemp -d /var/tmp/quorate-fresh.XXXXXX)"
trap '"${as_root[@]}" rm -rf --one-file-system "$work"' EXIT
say "building a minimal Debian root"
build_debian_root "$work/base" --mode=root --variant=minbase --include=git,make --dpkgopt=force-unsafe-io
# A local clone would keep borrowing objects that this checkout borrows (git clone --reference), and the root lacks those.
git clone --quiet --no-local . "$work/src"
"${as_root[@]}" cp -r "$work/src" "$work/base/src"
"${as_root[@]}" cp /etc/hosts "$work/base/etc/"
# A proxy may need this machine's own certificate authorities. They take effect once a command installs ca-certificates.
[ ! -d /usr/local/share/ca-certificates ] || "${as_root[@]}" cp -rL /usr/local/share/ca-certificates "$work/base/usr/local/share/"

for name; do
  say "fresh root: $name"
  cache="$(go env GOCACHE)"
  [ "$name" != user ] || cache="$TOOL_CACHE/unprivileged-go-cache"
  mkdir -p "$cache"
  "${as_root[@]}" cp -a "$work/base" "$work/$name"
  "${as_root[@]}" unshare --mount --pid --fork --kill-child bash -ec "$(declare -f enter)"'; enter "$@"' enter \
    "$work/$name" "$(go env GOROOT)" "$cache" "$(go env GOMODCACHE)" \
    env -i "${settings[@]}" bash -eo pipefail -c "${commands[$name]}" ||
    fail "$name failed in a fresh root; if a package is missing, add it to hack/setup.sh"
done
say "passed in a fresh root: $*"
