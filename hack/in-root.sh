#!/usr/bin/env bash
# Usage: hack/in-root.sh ROOT PROGRAM [ARGUMENT...]
# Runs a static test program in a temporary overlay of a root file system, for go test -exec. It needs root and QUORATE_BIN.
set -euo pipefail

if [ "$1" != --inside ]; then
  work="$(mktemp -d)"
  trap 'rmdir "$work"' EXIT
  unshare --mount "$0" --inside "$work" "$(realpath "$1")" "$(realpath "$2")" "${@:3}"
  exit
fi
work=$2 image=$3 program=$4
mount -t tmpfs tmpfs "$work"
cd "$work"
mkdir upper work root
ln -s "$image" lower
mount -t overlay overlay -o lowerdir=lower,upperdir=upper,workdir=work root
mount -t tmpfs tmpfs root/tmp
for dir in /dev /proc /sys "$QUORATE_BIN"; do
  mkdir -p "root$dir"
  mount --rbind "$dir" "root$dir"
done
cp "$program" root/program
# Unlike chroot, this also holds for threads that enter a mount namespace.
cd root
pivot_root . mnt
umount --lazy /mnt
TMPDIR=/tmp exec /program "${@:5}"
