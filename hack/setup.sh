#!/usr/bin/env bash
# Usage: hack/setup.sh [lab|guest|servers|browser] [PACKAGE:FILE...]
# Installs missing Debian packages and says which: without arguments those that `make test` uses, with "lab" only those that the
# lab and the demo use, with "servers" the file and print servers of the share and workload suites, with "browser"
# Chromium for the console's tests, with "guest" those that build and run the emulated guest, and any that are named.
. "$(dirname "$0")/env.sh"

# package:a file that it brings, so that a machine that has it by another way is left alone
lab=(
  "e2fsprogs:/usr/sbin/mkfs.ext4"
  "iproute2:/usr/sbin/ip /sbin/ip /usr/bin/ip"
  "util-linux:/usr/bin/nsenter"
  "mount:/usr/bin/mount /bin/mount"
  "curl:/usr/bin/curl"
  "procps:/usr/bin/ps /bin/ps"
  "ca-certificates:/etc/ssl/certs/ca-certificates.crt"
)
tests=(
  "xfsprogs:/usr/sbin/mkfs.xfs /sbin/mkfs.xfs"
  "iputils-ping:/usr/bin/ping /bin/ping"
  "psmisc:/usr/bin/fuser /bin/fuser" # the OCF agent Filesystem needs it
  "acl:/usr/bin/setfacl /bin/setfacl" # the tests of checkpoints and shares
  "kmod:/usr/sbin/modprobe /sbin/modprobe" # for that agent too, and to build the guest
  "resource-agents:/usr/lib/ocf/resource.d/heartbeat/Dummy"
  "resource-agents-paf:/usr/lib/ocf/resource.d/heartbeat/pgsqlms"
  "redis-server:/usr/bin/redis-server"
  "containerd:/usr/bin/containerd"
  "runc:/usr/sbin/runc /usr/bin/runc"
  "busybox-static:/usr/share/doc/busybox-static" # what the tests' images are made of, and a DHCP client; the package busybox is not static
  "fence-agents:/usr/sbin/fence_dummy"
  "ipmitool:/usr/bin/ipmitool"
  "openipmi:/usr/bin/ipmi_sim"
  "pacemaker-cli-utils:/usr/sbin/crm_simulate" # to compare placements with
  "keepalived:/usr/sbin/keepalived" # to compare the import's parser with
  "bind9:/usr/sbin/named" # network names; tests run a server of their own, on addresses of their own
  "nftables:/usr/sbin/nft /sbin/nft" # tests take rules away, as an operator may
  # services for the cluster to run; none of these packages starts one by itself
  "apache2-bin:/usr/sbin/apache2"
  "dnsmasq-base:/usr/sbin/dnsmasq"
  "systemd:/lib/systemd/systemd" # for simulated hosts; this package does not make it the machine's first process
  "rsync:/usr/bin/rsync"
  "pgbackrest:/usr/bin/pgbackrest"
  "postgresql:/usr/lib/postgresql/*/bin/postgres"
)
guest=(
  "qemu-system-x86:/usr/bin/qemu-system-x86_64"
  "cpio:/usr/bin/cpio /bin/cpio"
)
servers=(
  "samba:/usr/sbin/smbd"
  "samba-vfs-modules:/usr/lib/*/samba/vfs/acl_xattr.so"
  "libnss-wrapper:/usr/lib/*/libnss_wrapper.so" # for the agents of 0.2, in the upgrade test
  "smbclient:/usr/bin/smbclient"
  # Samba's domain controller, and a member of its domain
  "samba-ad-provision:/usr/share/samba/setup/provision.ldif"
  "samba-dsdb-modules:/usr/lib/*/samba/ldb/samba_dsdb.so"
  "winbind:/usr/sbin/winbindd"
  "ldb-tools:/usr/bin/ldbmodify"
  "libnss-winbind:/usr/lib/*/libnss_winbind.so.2 /lib/*/libnss_winbind.so.2"
  "krb5-user:/usr/bin/kinit"
  "bind9-dnsutils:/usr/bin/nsupdate"
  "nfs-ganesha:/usr/bin/ganesha.nfsd"
  "nfs-ganesha-vfs:/usr/lib/*/ganesha/libfsalvfs.so"
  "libnfs-utils:/usr/bin/nfs-cp"
  "rpcbind:/usr/sbin/rpcbind /sbin/rpcbind"
  "attr:/usr/bin/getfattr"
  "cups-daemon:/usr/sbin/cupsd"
  "cups-client:/usr/bin/lp"
  "cups-core-drivers:/usr/lib/cups/filter/pstops"
)
browser=(
  "chromium:${QUORATE_CHROMIUM:-/usr/bin/chromium}"
  "fonts-inter:/usr/share/fonts/opentype/inter/Inter-Regular.otf"
  "fonts-dejavu-core:/usr/share/fonts/truetype/dejavu/DejaVuSansMono.ttf"
)
case "${1:-}" in
  "") wanted=("${lab[@]}" "${tests[@]}") ;;
  lab) wanted=("${lab[@]}" "${@:2}") ;;
  guest) wanted=("${guest[@]}") ;;
  servers) wanted=("${servers[@]}" "${@:2}") ;;
  browser) wanted=("${browser[@]}" "${@:2}") ;;
  *) wanted=("$@") ;;
esac
missing=()
for entry in "${wanted[@]}"; do
  found=no
  for file in ${entry#*:}; do [ -e "$file" ] && found=yes; done
  [ $found = yes ] || missing+=("${entry%%:*}")
done
require_go
if [ ${#missing[@]} -eq 0 ]; then exit 0; fi
if ! command -v apt-get >/dev/null || ! find_root; then
  echo "missing: the Debian packages ${missing[*]}: installing them needs apt-get, and root or sudo" >&2
  exit "$UNFIT"
fi
say "installing Debian packages: ${missing[*]}"
# The package postgresql would make a database and start it, at every boot from then on.
if [[ " ${missing[*]} " == *" postgresql "* ]]; then
  "${as_root[@]}" install -d /etc/postgresql-common/createcluster.d
  echo 'create_main_cluster = false' | "${as_root[@]}" tee /etc/postgresql-common/createcluster.d/quorate.conf >/dev/null
fi
"${as_root[@]}" apt-get update -q >/dev/null || fail "apt-get update failed: is the package mirror reachable?"
# On a machine with systemd, packages and their dependencies start servers, now and at every boot. Tests run their own, so every
# unit that this installation enables is disabled again, even if the installation fails half way.
enabled_units() { systemctl list-unit-files --state=enabled --type=service,socket,path,timer,target --no-legend | awk '{ print $1 }' | sort; }
disable_new_units() {
  local unit
  for unit in $(comm -13 <(echo "$enabled_before") <(enabled_units)); do
    say "disabling $unit"
    "${as_root[@]}" systemctl disable --now "$unit" >/dev/null 2>&1 || say "cannot disable $unit: run systemctl disable --now $unit"
  done
}
# Packages ask this program whether they may start a service. An administrator's own is left alone.
policy=/usr/sbin/policy-rc.d own_policy=no
restore() {
  [ $own_policy = no ] || "${as_root[@]}" rm -f $policy
  [ ! -d /run/systemd/system ] || disable_new_units
}
[ ! -d /run/systemd/system ] || enabled_before="$(enabled_units)"
trap restore EXIT
if [ ! -e $policy ] && [ ! -L $policy ]; then
  own_policy=yes
  printf '#!/bin/sh\nexit 101\n' | "${as_root[@]}" install -m 755 /dev/stdin $policy
fi
# A new machine may still be installing its automatic updates, so apt waits for their lock.
"${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -q -o DPkg::Lock::Timeout=900 --no-install-recommends "${missing[@]}" >/dev/null ||
  fail "apt-get install ${missing[*]} failed"
