#!/usr/bin/env bash
# Builds what the tests and the lab run of Kubernetes, once, and links it into bin/controlplane.
#   hack/controlplane.sh           etcd, kube-apiserver, kubectl: a valid KUBEBUILDER_ASSETS. The first build takes about five minutes on two cores.
#   hack/controlplane.sh kubelet   those, and what runs pods: kubelet, kube-scheduler, kube-controller-manager. Three minutes more.
#   hack/controlplane.sh helm      those, and helm. Two minutes more.
#   hack/controlplane.sh etcdutl   those, and etcdutl, which restores snapshots of etcd. One minute more.
# Several parts may be named.
. "$(dirname "$0")/env.sh"

version="$(awk '$1 == "k8s.io/kubernetes" { print $2 }' "$ROOT/hack/controlplane/go.mod")"
minor="${version#v1.}"
flags="-s -w"
for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
  flags="$flags -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=${minor%%.*}"
  flags="$flags -X $package.gitTreeState=clean -X $package.gitCommit=gomodule -X $package.buildDate=1970-01-01T00:00:00Z"
done

# build PACKAGE BINARY COMPONENT...: one binary that is all of these components, by the name that it is called by.
build() {
  local package="$1" binary="$2" name
  shift 2
  build_tool "$ROOT/hack/controlplane" "$package" "controlplane/$binary" "$flags"
  for name in "$@"; do
    ln -sfn "$binary" "$BIN/controlplane/$name"
  done
}

build . controlplane etcd kube-apiserver kubectl
for part in "$@"; do
  case "$part" in
    kubelet) build ./kubelet kubernetes kubelet kube-scheduler kube-controller-manager ;;
    helm) build_tool "$ROOT/hack/helm" helm.sh/helm/v4/cmd/helm controlplane/helm ;;
    etcdutl) build_tool "$ROOT/hack/etcdutl" go.etcd.io/etcd/etcdutl/v3 controlplane/etcdutl ;;
    *) fail "unknown part '$part': there are kubelet, helm and etcdutl" ;;
  esac
done
