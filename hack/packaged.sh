# shellcheck shell=bash
# Finds ready-made builds of etcd, the Kubernetes programs and helm: on the PATH, from Debian, or from conda-forge.

# program_version NAME FILE: prints MAJOR.MINOR.PATCH.
program_version() {
  case "$1" in
    # Some builds of kubectl contact the current cluster even for this, so they get a kubeconfig without a usable one.
    kubectl) KUBECONFIG="$ROOT/hack/offline.kubeconfig" timeout 20 "$2" version --client ;;
    helm) timeout 20 "$2" version --short ;;
    *) timeout 20 "$2" --version ;;
  esac 2>/dev/null | grep -oE '[0-9]+\.[0-9]+\.[0-9]+' | sed -n 1p
}

# find_program NAME LOWEST BELOW: prints the first program on the PATH or in the tool cache with a version in that range.
find_program() {
  local name=$1 file found on_path
  mapfile -t on_path < <(type -aP "$name")
  for file in "${on_path[@]}" "$TOOL_CACHE"/{conda/*,debian/*/usr}/bin/"$name"; do
    file="$(readlink -e "$file")" || continue
    # The lab mounts this one file into its hosts, so wrapper scripts and launchers such as snap cannot serve.
    [ "${file##*/}" = "$name" ] && cmp -s -n 4 "$file" <(printf '\177ELF') || continue
    found="$(program_version "$name" "$file")" || continue
    if printf '%s\n' "$2" "$found" "$3" | sort -VC; then
      echo "$file"
      return
    fi
  done
  return 1
}

# unpack_conda PACKAGE LOWEST BELOW: installs a package of conda-forge into the tool cache.
unpack_conda() (
  out="$TOOL_CACHE/conda/$1-$2-$3"
  [ ! -d "$out" ] || exit 0
  command -v micromamba >/dev/null || exit 1
  say "downloading $1 from conda-forge (once; kept in $TOOL_CACHE)"
  mkdir -p "$TOOL_CACHE/conda" && work="$(mktemp -d "$out.XXXXXX")" || exit 1
  trap 'rm -rf "$work"' EXIT
  timeout 300 micromamba create --yes --quiet --root-prefix "$work/mamba" --prefix "$work/env" \
    --override-channels --channel conda-forge "$1>=$2,<$3" >"$work/log" 2>&1 || { tail -n 5 "$work/log" >&2 && exit 1; }
  mv -T "$work/env" "$out"
)

# Debian has no kube-apiserver or helm, and its kubectl is too old. conda-forge's kubernetes-server has all other programs.
declare -A debian_package=([etcd]=etcd-server)
declare -A conda_package=([etcd]=etcd [kubectl]=kubernetes-client [helm]=kubernetes-helm)

# obtain_program NAME LOWEST BELOW: like find_program, but tries Debian and then conda-forge if $download is yes.
obtain_program() {
  find_program "$@" && return
  [ "$download" = yes ] || return
  [ -n "${debian_package[$1]:-}" ] && unpack_debian "${debian_package[$1]}" >&2 && find_program "$@" && return
  unpack_conda "${conda_package[$1]:-kubernetes-server}" "$2" "$3" >&2 && find_program "$@"
}

# link_programs FILE...
link_programs() {
  local file link
  mkdir -p "$BIN/controlplane"
  for file; do
    link="$BIN/controlplane/${file##*/}"
    [ ! "$link" -ef "$file" ] || continue
    say "using ${file##*/} $(program_version "${file##*/}" "$file") from ${file%/*}"
    ln -sfn "$file" "$link"
  done
}
