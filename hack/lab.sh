#!/usr/bin/env bash
# Usage: hack/lab.sh plain|kubelet [PACKAGE...]
# Installs and builds what a lab with this kind of hosts needs, and nothing else. Packages limit the programs to build.
. "$(dirname "$0")/env.sh"
cd "$ROOT"

hosts="${1:-plain}"
packages=() parts=() steps=4
case "$hosts" in
  plain) ;;
  kubelet)
    packages=(busybox-static:/usr/share/doc/busybox-static)
    parts=(kubelet helm) steps=5
    ;;
  *) fail "HOSTS=$hosts is not known: use HOSTS=plain (the default) or HOSTS=kubelet" ;;
esac
check_install
[ "${INSTALL:-}" != standalone ] || steps=5

say "[1/$steps] checking this machine"
hack/preflight.sh "$hosts"
say "[2/$steps] checking Debian packages"
hack/setup.sh lab "${packages[@]}"
say "[3/$steps] building Quorate"
# The downloads need little processor time, so the compiler starts with the standard library meanwhile.
programs=("${@:2}")
together 'hack/controlplane.sh packaged || true' 'together "go list -deps ./cmd/lab ./cmd/manager >/dev/null" "go_build net/http" &&
  hack/build.sh "${programs[@]}"'
say "[4/$steps] finding or building etcd, kube-apiserver, kubectl${parts[*]:+, the kubelet and helm}"
hack/controlplane.sh "${parts[@]}"
if [ "$hosts" = kubelet ]; then
  say "[5/$steps] building the container image and the hosts' root file system"
  hack/image.sh
  hack/stock-host.sh servers
elif [ "${INSTALL:-}" = standalone ]; then
  say "[5/$steps] building the packages and the hosts' root file system"
  hack/packages.sh
  hack/stock-host.sh
fi
