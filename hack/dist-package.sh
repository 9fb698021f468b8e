# shellcheck shell=bash
# Builds deb and rpm packages with nfpm. hack/deb.sh, hack/packages.sh and hack/dist.sh source this file after hack/env.sh.

# source_date: prints the time stamp for files in artifacts: that of the commit, not of the build.
source_date() { echo "${SOURCE_DATE_EPOCH:-$(git -C "$ROOT" log -1 --format=%ct 2>/dev/null || date +%s)}"; }

# package_version VERSION: converts the output of git describe to a version that dpkg and rpm sort in the order of the history:
# abc1234 is 0~abc1234, v1.2.0-rc.1 is 1.2.0~rc.1, and v1.2.0-3-gabc1234 is 1.2.0+3.gabc1234.
package_version() {
  local version="${1#v}" later=
  if [[ $version != [0-9]*.[0-9]* ]]; then
    echo "0~${version//-/.}"
    return
  fi
  if [[ $version =~ -([0-9]+-g[0-9a-f]+(-dirty)?|dirty)$ ]]; then
    later="+${BASH_REMATCH[1]}"
    version="${version%"${BASH_REMATCH[0]}"}"
  fi
  version="${version/-/\~}$later"
  echo "${version//-/.}"
}

# build_nfpm: links bin/nfpm. Under sudo, which may hide Go, the link from an earlier build is enough.
build_nfpm() {
  if command -v go >/dev/null || [ ! -x "$BIN/nfpm" ]; then
    build_tool "$ROOT/hack/nfpm" github.com/goreleaser/nfpm/v2/cmd/nfpm nfpm
  fi
}

# package_description NAME: prints the input of nfpm. If CONTROL_PLANE is a directory of separate programs, they replace
# the single binary and its links.
package_description() {
  local name edits=()
  if [ -d "${CONTROL_PLANE:-}" ]; then
    edits=(-e '/CONTROL_PLANE/d')
    for name in etcd kube-apiserver kube-controller-manager kubectl; do
      edits+=(-e "s|src: controlplane, \(dst: .*/$name\), type: symlink|src: '$(realpath "$CONTROL_PLANE/$name")', \1|")
    done
  fi
  sed -e '' "${edits[@]}" "$ROOT/packaging/nfpm/$1.yaml"
}

# build_package NAME FORMAT VERSION ARCHITECTURE BINARY DIRECTORY: packages a binary as packaging/nfpm/NAME.yaml describes, and
# prints the package's path. BINARY and DIRECTORY are absolute. COMPRESSION selects the compression of a deb.
# For a package of several built files, BINARY is their directory.
build_package() {
  local name="$1" format="$2" version architecture="$4" binary="$5" directory="$6" file
  version="$(package_version "$3")"
  case "$format:$architecture" in
    deb:*) file="${name}_${version}_$architecture.deb" ;;
    rpm:amd64) file="$name-$version-1.x86_64.rpm" ;;
    rpm:arm64) file="$name-$version-1.aarch64.rpm" ;;
  esac
  cat <(package_description "$name") - <<END |
version: "$version"
version_schema: none
arch: $architecture
deb: {compression: ${COMPRESSION:-xz}}
rpm: {buildhost: localhost}
END
    (cd "$ROOT" && BINARY="$binary" SOURCE_DATE_EPOCH="$(source_date)" \
      "$BIN/nfpm" package --config - --packager "$format" --target "$directory/$file" >/dev/null) ||
    fail "nfpm could not build $file: see above"
  echo "$directory/$file"
}

# third_party_licenses MODULE_DIR PACKAGE...: prints the licences and notices of the modules that the packages link.
third_party_licenses() {
  local module directory file
  go -C "$1" list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Dir}}{{end}}{{end}}' "${@:2}" |
    cat - <(echo "Go $(go env GOROOT)") | LC_ALL=C sort -u | while read -r module directory; do
    for file in "$directory"/{LICEN[CS]E,[Ll]icense,COPYING,NOTICE}*; do
      [ ! -f "$file" ] || printf '==== %s: %s\n\n%s\n\n' "$module" "${file##*/}" "$(<"$file")"
    done
  done
}

# Packages for tests set this to a directory with etcd and the Kubernetes programs. Release packages compile them.
packaged_control_plane=

# build_standalone VERSION ARCHITECTURE WORK DIRECTORY FORMAT...: compiles into WORK, and writes the packages quorate and
# quorate-arbiter to DIRECTORY. Both paths are absolute.
build_standalone() (
  version="$1" work="$3" directory="$4"
  commands=(./cmd/{agent,manager,kubectl-quorate,quorate})
  export CGO_ENABLED=0 GOOS=linux GOARCH="$2"
  mkdir -p "$work"
  build_programs "$version" "$work/" "${commands[@]}" ./cmd/arbiter ||
    fail "cannot compile the programs of the quorate package for $GOARCH"
  third_party_licenses "$ROOT" "${commands[@]}" >"$work/quorate.licenses"
  third_party_licenses "$ROOT" ./cmd/arbiter >"$work/arbiter.licenses"
  CONTROL_PLANE="$packaged_control_plane"
  if [ -z "$CONTROL_PLANE" ]; then
    "$ROOT/hack/controlplane.sh" package
    third_party_licenses "$ROOT/hack/controlplane" ./standalone >>"$work/quorate.licenses"
    CONTROL_PLANE="$(realpath "$BIN/quorate-controlplane-$GOARCH")"
  fi
  export CONTROL_PLANE
  for format in "${@:5}"; do
    build_package quorate "$format" "$version" "$GOARCH" "$work" "$directory" >/dev/null
    build_package quorate-arbiter "$format" "$version" "$GOARCH" "$work" "$directory" >/dev/null
  done
)
