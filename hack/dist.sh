#!/usr/bin/env bash
# Builds the release artifacts and replaces dist/ with them. docs/install.md lists the artifacts and the variables VERSION, IMAGE,
# DOWNLOAD_URL and PLATFORMS. A build that fails leaves dist/ as it was.
. "$(dirname "$0")/env.sh"
cd "$ROOT"
. hack/dist-package.sh
umask 022

version="$VERSION"
image="${IMAGE:-quorate}"
[[ ${image##*/} == *:* ]] || image="$image:$version"
download_url="${DOWNLOAD_URL:-https://github.com/quorate/quorate/releases/download/$version}"
supported=(linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64 windows/arm64)
platforms="${PLATFORMS:-${supported[*]}}"
read -ra platforms <<<"${platforms//,/ }"

# check_version: sets semver, the version of the chart and of the krew plugin.
check_version() {
  local number='(0|[1-9][0-9]*)' word='(0|[1-9][0-9]*|[0-9]*[A-Za-z-][0-9A-Za-z-]*)'
  if [[ $version =~ ^v?$number\.$number\.$number(-$word(\.$word)*)?$ ]]; then
    semver="${version#v}"
  elif [[ $version =~ ^[0-9a-f]{4,64}(-dirty)?$ ]]; then
    semver="0.0.0-g$version"
  elif [ "$version" = dev ]; then
    semver=0.0.0-dev
  else
    fail "VERSION=$version is not a version: use a form such as v1.2.3 or v1.2.3-rc.1, a commit hash, or dev"
  fi
}

check_image() {
  local host='[A-Za-z0-9]([A-Za-z0-9.-]*[A-Za-z0-9])?' part='[a-z0-9]+(([._]|__|-+)[a-z0-9]+)*' tag='[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}'
  [[ $image =~ ^(($host\.$host(:[0-9]+)?|$host:[0-9]+)/)?$part(/$part)*:$tag$ ]] ||
    fail "IMAGE=${IMAGE:-$image} is not an image name: use [REGISTRY/]NAME[:TAG] with a lower-case name, such as registry.example/quorate"
}

check_download_url() {
  local url='^https?://[][A-Za-z0-9.:-]+(/[A-Za-z0-9._~%+@=/-]*)?$'
  [[ $download_url =~ $url ]] ||
    fail "DOWNLOAD_URL=$download_url is not the http or https URL of a directory, such as https://downloads.example/quorate/$version"
}

# check_platforms: sets linux, the platforms of the image and of the packages.
check_platforms() {
  local platform seen=' '
  linux=()
  for platform in "${platforms[@]}"; do
    [[ " ${supported[*]} " == *" $platform "* ]] || fail "PLATFORMS names $platform: choose from ${supported[*]}"
    [[ $seen != *" $platform "* ]] || fail "PLATFORMS names $platform twice"
    seen+="$platform "
    [[ $platform != linux/* ]] || linux+=("$platform")
  done
  [ ${#linux[@]} -gt 0 ] || fail "PLATFORMS has no platform for the agent: add linux/amd64 or linux/arm64"
}

check_machine() {
  local programs=(go buildah tar gzip sha256sum) missing=() program
  [[ ${platforms[*]} != *windows/* ]] || programs+=(zip)
  for program in "${programs[@]}"; do
    command -v "$program" >/dev/null || missing+=("$program")
  done
  [ ${#missing[@]} -eq 0 ] || fail "make dist needs these programs on the PATH, and installs none itself: ${missing[*]}"
  if [ "$(id -u)" -ne 0 ]; then
    buildah --log-level error unshare true || fail "buildah cannot run without root here: enable unprivileged user namespaces"
  fi
  check_space "$ROOT" $((300 + 250 * ${#platforms[@]} + 400 * ${#linux[@]}))
  check_space "$(go env GOCACHE)" $((1024 * ${#platforms[@]} + 2048 * ${#linux[@]}))
}

# check_space DIRECTORY MEBIBYTES
check_space() {
  local free
  read -r free _ < <(free_space "$1")
  [ "$free" -ge "$2" ] || fail "make dist needs $2 MiB in $1, which has $free MiB free: free some space, or name fewer PLATFORMS"
}

# build_cli PLATFORM: compiles the CLI and archives it.
build_cli() {
  local dir="$work/cli/$1" archive
  archive="$out/$(cli_archive "$1")"
  say "building the CLI for $1"
  mkdir -p "$dir"
  CGO_ENABLED=0 GOOS="${1%/*}" GOARCH="${1#*/}" go_build -ldflags "-s -w -X github.com/quorate/quorate/pkg/version.Version=$version" \
    -o "$dir/$(cli_program "$1")" ./cmd/kubectl-quorate || fail "cannot compile kubectl-quorate for $1"
  install -m 644 LICENSE "$dir"
  [[ $1 == windows/* ]] || install -m 755 cmd/kubectl-quorate/kubectl_complete-quorate "$dir"
  touch -d "@$(source_date)" "$dir"/*
  case "$1" in
    windows/*) (cd "$dir" && export LC_ALL=C TZ=UTC && zip -qX "$archive" -- *) ;;
    *) (cd "$dir" && export LC_ALL=C && tar --owner=0 --group=0 --numeric-owner -cf - -- * | gzip -n >"$archive") ;;
  esac
}

cli_program() { if [[ $1 == windows/* ]]; then echo kubectl-quorate.exe; else echo kubectl-quorate; fi; }

cli_archive() {
  local suffix=tar.gz
  [[ $1 != windows/* ]] || suffix=zip
  echo "kubectl-quorate_${version}_${1/\//_}.$suffix"
}

build_packages() {
  local format
  say "building the deb and rpm packages for $1"
  for format in deb rpm; do
    build_package quorate-agent "$format" "$version" "${1#*/}" "$work/image/$1/quorate-agent" "$out" >/dev/null
    build_package kubectl-quorate "$format" "$version" "${1#*/}" "$work/cli/$1/kubectl-quorate" "$out" >/dev/null
  done
  # nfpm's xz would take many minutes for the control plane.
  COMPRESSION=gzip build_standalone "$version" "${1#*/}" "$work/standalone/$1" "$out" deb rpm
}

krew_manifest() {
  local platform archive
  sed "s/@VERSION@/$semver/" packaging/krew.yaml
  for platform in "${platforms[@]}"; do
    archive="$(cli_archive "$platform")"
    cat <<END
  - selector:
      matchLabels: {os: ${platform%/*}, arch: ${platform#*/}}
    uri: "${download_url%/}/$archive"
    sha256: "$(sha256sum <"$out/$archive" | cut -d' ' -f1)"
    bin: $(cli_program "$platform")
END
  done
}

# build_chart: packages the chart with this release's image as its default.
build_chart() {
  cp -r charts/quorate "$work/chart"
  sed -i "/^image:/,/^\$/ { s|^  repository: .*|  repository: \"${image%:*}\"|; s|^  tag: .*|  tag: \"${image##*:}\"| }" "$work/chart/values.yaml"
  find "$work/chart" -exec touch -d "@$(source_date)" {} +
  "$BIN/helm" package "$work/chart" --version "$semver" --app-version "$version" --destination "$out" >/dev/null ||
    fail "helm could not package the chart: see above"
}

build_manifest() {
  mkdir "$work/overlay"
  cp -r config "$work/overlay"
  cat >"$work/overlay/kustomization.yaml" <<END
resources: [config/default]
images: [{name: quorate, newName: "${image%:*}", newTag: "${image##*:}"}]
END
  "$BIN/kustomize" build "$work/overlay" >"$out/install.yaml" || fail "kustomize could not render config/default: see above"
}

check_version
check_image
check_download_url
check_platforms
check_machine

mkdir -p "$BIN"
work="$(mktemp -d "$BIN/dist.XXXXXX")"
trap 'rm -rf "$work"' EXIT
out="$work/dist"
mkdir "$out"

build_nfpm
build_tool "$ROOT/hack/kustomize" sigs.k8s.io/kustomize/kustomize/v5 kustomize
build_tool "$ROOT/hack/helm" helm.sh/helm/v4/cmd/helm helm
say "packaging the chart and install.yaml"
build_chart
build_manifest
VERSION="$version" IMAGE="$image" PLATFORMS="$(IFS=, && echo "${linux[*]}")" hack/image.sh "$out/quorate-image_$version.tar" "$work/image"
VERSION="$version" IMAGE="${image%:*}-arbiter:${image##*:}" PLATFORMS="$(IFS=, && echo "${linux[*]}")" \
  hack/image.sh "$out/quorate-arbiter-image_$version.tar" "$work/arbiter-image" packaging/arbiter/Dockerfile arbiter
for platform in "${platforms[@]}"; do build_cli "$platform"; done
for platform in "${linux[@]}"; do build_packages "$platform"; done
krew_manifest >"$out/quorate.yaml"
checksums "$out" >"$out/SHA256SUMS"

rm -rf dist
mv "$out" dist
say "the artifacts of $version are in dist/"
