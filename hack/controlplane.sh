#!/usr/bin/env bash
# Links the Kubernetes programs of the lab and the tests into bin/controlplane (docs/development/testing.md#kubernetes-programs).
#   hack/controlplane.sh           etcd, kube-apiserver and kubectl: a valid KUBEBUILDER_ASSETS
#   hack/controlplane.sh helm      also helm
#   hack/controlplane.sh kubelet   also kubelet, kube-proxy, kube-scheduler and kube-controller-manager
#   hack/controlplane.sh etcdutl   etcdutl, which restores snapshots of etcd, and a source build for it in bin/source/controlplane
#   hack/controlplane.sh package   only bin/quorate-controlplane-GOARCH, which the quorate package ships; always from source
#   hack/controlplane.sh packaged  the programs of the quorate package, but never from source: fails if one is missing
# Several parts may be named. Packaged programs are used where possible; QUORATE_TOOLS=source builds all from source.
. "$(dirname "$0")/env.sh"
. "$ROOT/hack/packaged.sh"

version="$(awk '$1 == "k8s.io/kubernetes" { print $2 }' "$ROOT/hack/controlplane/go.mod")"
minor="${version#v1.}"
flags="-s -w"
for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
  flags="$flags -X $package.gitVersion=$version -X $package.gitMajor=1 -X $package.gitMinor=${minor%%.*}"
  flags="$flags -X $package.gitTreeState=clean -X $package.gitCommit=gomodule -X $package.buildDate=1970-01-01T00:00:00Z"
done

if [ "$*" = package ]; then
  build_tool "$ROOT/hack/controlplane" ./standalone "quorate-controlplane-$(go env GOARCH)" "$flags"
  exit
fi

# build PACKAGE BINARY COMPONENT...: one binary that is all of these components, by the name that it is called by.
build() {
  local package="$1" binary="$2" name
  shift 2
  build_tool "$ROOT/hack/controlplane" "$package" "controlplane/$binary" "$flags"
  for name in "$@"; do
    ln -sfn "$binary" "$BIN/controlplane/$name"
  done
}

# Usable versions: the lowest, and the first that is too new.
kubernetes_range=(1.34 "1.$((${minor%%.*} + 1))")
etcd_range=(3.4.23 4)
helm_range=(4.2 5)

pod_programs=(kubelet kube-proxy kube-scheduler kube-controller-manager)
# The programs that are wanted in addition to etcd, kube-apiserver and kubectl.
extra_programs=()

# The programs are linked only together, so that their versions match.
link_packaged_controlplane() {
  local server server_minor kubectl etcd name extras=()
  server="$(obtain_program kube-apiserver "${kubernetes_range[@]}")" || return
  server_minor="$(program_version kube-apiserver "$server" | cut -d. -f2)"
  # kubectl supports servers within one minor version of its own.
  kubectl="$(obtain_program kubectl "1.$server_minor" "1.$((server_minor + 2))")" || return
  etcd="$(obtain_program etcd "${etcd_range[@]}")" || return
  for name in "${extra_programs[@]}"; do
    extras+=("$(obtain_program "$name" "1.$server_minor" "1.$((server_minor + 1))")") || return
  done
  link_programs "$etcd" "$server" "$kubectl" "${extras[@]}"
}

link_packaged_helm() {
  local helm
  helm="$(obtain_program helm "${helm_range[@]}")" && link_programs "$helm"
}

# use_packaged controlplane|helm BUILD_TOOL_ARGUMENT...: fails if the source build has to serve. Once that build exists, nothing
# is downloaded, so a machine that cannot get the packages does not try again at every run.
use_packaged() {
  local download=yes
  [ ! -x "$(tool_path "${@:2}")" ] || download=no
  [ "${QUORATE_TOOLS:-}" != source ] && "link_packaged_$1"
}

# A kubelet from source must not be newer than the API server.
match_source_builds() {
  if [ -e "$BIN/controlplane/kubernetes" ]; then QUORATE_TOOLS=source; fi
}

[[ ${QUORATE_TOOLS:-} =~ ^(source)?$ ]] || fail "QUORATE_TOOLS=$QUORATE_TOOLS is not known: use QUORATE_TOOLS=source, or unset it"
if [ "$*" = packaged ]; then
  match_source_builds
  extra_programs=(kube-controller-manager)
  use_packaged controlplane "$ROOT/hack/controlplane" ./standalone "quorate-controlplane-$(go env GOARCH)" "$flags"
  exit
fi

helm_source=("$ROOT/hack/helm" helm.sh/helm/v4/cmd/helm controlplane/helm "-s -w")
for part in "$@"; do
  case "$part" in
    kubelet) extra_programs=("${pod_programs[@]}") ;;
    helm) use_packaged helm "${helm_source[@]}" || build_tool "${helm_source[@]}" ;;
    etcdutl)
      # etcdutl must not be newer than etcd. The other tests keep the programs that they have passed with.
      BIN=$BIN/source QUORATE_TOOLS=source
      build_tool "$ROOT/hack/etcdutl" go.etcd.io/etcd/etcdutl/v3 controlplane/etcdutl
      ;;
    *) fail "unknown part '$part': there are kubelet, helm and etcdutl" ;;
  esac
done

match_source_builds
if use_packaged controlplane "$ROOT/hack/controlplane" . controlplane/controlplane "$flags"; then exit; fi
build . controlplane etcd kube-apiserver kubectl
[ ${#extra_programs[@]} -eq 0 ] || build ./kubelet kubernetes "${pod_programs[@]}"
