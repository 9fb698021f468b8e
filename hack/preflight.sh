#!/usr/bin/env bash
# Usage: hack/preflight.sh plain|kubelet|test
# Checks within seconds that this machine can build and run a lab with these hosts, or the tests. Reports every problem at once.
# It exits with $UNFIT if there is enough disk space to build, but no lab can run.
. "$(dirname "$0")/env.sh"

purpose="${1:-plain}"
problems=()

require_go
if [ "$(uname -s)" != Linux ]; then
  echo "missing: the lab needs Linux: run it in a Linux virtual machine" >&2
  exit "$UNFIT"
fi

check_root() {
  # If sudo wants a password, it asks now and not after the build.
  if ! find_root; then
    problems+=("root, for the lab's namespaces, mounts and loop devices: run this as root, or as a user who may use sudo")
    return
  fi
  # Writing the setting needs CAP_NET_ADMIN and a writable /proc/sys. It affects only the new namespace.
  "${as_root[@]}" unshare --net --pid --mount --uts --ipc --fork sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward' 2>/dev/null ||
    problems+=("root may not create namespaces here: use a virtual machine, or start the container with --privileged")
}

# has_module NAME SYMBOL: the module is built in, loaded or installed. A container cannot see the modules that its host could
# load, so there the answer is yes.
has_module() {
  local index
  index="/lib/modules/$(uname -r)/modules.dep"
  read -r _ 2>/dev/null </proc/kallsyms || return 0
  grep -qw "$2" /proc/kallsyms || grep -qs "/$1\.ko" "$index" || { [ -e /proc/modules ] && [ ! -e "$index" ]; }
}

check_kernel() {
  local entry modules=(veth:veth_xmit bridge:br_dev_xmit nf_tables:nft_do_chain ext4:ext4_lookup)
  [ "$purpose" = plain ] || modules+=(overlay:ovl_lookup)
  for entry in "${modules[@]}"; do
    has_module "${entry%:*}" "${entry#*:}" ||
      problems+=("the kernel has no module ${entry%:*}: install your distribution's kernel modules, or boot its standard kernel")
  done
  [ -c /dev/fuse ] || problems+=("/dev/fuse is missing, and the lab's shared disks need it: run modprobe fuse, or pass the device to the container")
  [ -c /dev/loop-control ] ||
    problems+=("/dev/loop-control is missing, and the lab's shared disks need it: run modprobe loop, or pass the device to the container")
  [ -d /proc/sys/net/ipv6 ] || problems+=("the kernel has no IPv6, which the lab's networks use: boot without ipv6.disable=1")
  grep -qE '^\S+ \S+ cgroup2 rw' /proc/self/mounts ||
    problems+=("no writable cgroup v2 hierarchy is mounted: run mount -t cgroup2 none /sys/fs/cgroup/unified")
}

# need_space MIB DIRECTORY: reports each file system once, so ask for the largest amount first.
declare -A too_full=()
need_space() {
  local free mount
  read -r free mount < <(free_space "$2")
  if [ "$free" -lt "$1" ] && [ -z "${too_full[$mount]:-}" ]; then
    too_full[$mount]=1
    problems+=("$2 needs $1 MiB of free space, but $mount has $free MiB: free some space or enlarge the file system")
  fi
}

# The first build fills Go's caches and the tool cache; later builds need little.
check_space() {
  local last caches
  case "$purpose" in
    plain) last=controlplane caches=6000 ;;
    kubelet) last=kubernetes caches=9000 ;;
    test) last=helm caches=10000 ;;
    *) fail "there is no check for '$purpose': use plain, kubelet or test" ;;
  esac
  if compgen -G "$TOOL_CACHE/*/controlplane/$last" >/dev/null || [ -d "$TOOL_CACHE/conda" ]; then caches=1000; fi
  need_space "$caches" "$(go env GOCACHE)"
  need_space "$((caches / 2))" "$(go env GOMODCACHE)"
  need_space "$((caches / 4))" "$TOOL_CACHE"
  need_space 500 "$ROOT"
  need_space 500 "${TMPDIR:-/tmp}"
}

check_space
fatal=${#problems[@]}
check_root
check_kernel
[ ! -d /dev/shm ] || need_space 750 /dev/shm # the lab's hosts and disks
[ ${#problems[@]} -gt 0 ] || exit 0
printf 'missing: %s\n' "${problems[@]}" >&2
[ "$fatal" -eq 0 ] || fail "there is not enough disk space to build"
exit "$UNFIT"
