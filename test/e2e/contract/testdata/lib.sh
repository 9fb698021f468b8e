# Shell functions for the fixtures' scripts, and for the programs that they intercept.
STATE=/srv/contract

# blocked NAME OPERATION waits until the operation is released. It uses no CPU and does no I/O, so it shows no progress.
blocked() {
	while [ -p "$STATE/$1.$2.hold" ]; do read -r _ <"$STATE/$1.$2.hold" || true; done 2>/dev/null
}

# gate NAME OPERATION runs at the beginning of an operation. It fails if the resource is broken, and waits if the operation is held.
gate() {
	if [ -e "$STATE/$1.broken" ] && [ "$2" != stop ]; then
		echo "simulated_fault in $1" >&2
		exit 4
	fi
	[ -p "$STATE/$1.$2.hold" ] || return 0
	echo begin >>"$STATE/$1.$2.log"
	blocked "$1" "$2"
	echo end >>"$STATE/$1.$2.log"
}

hold() { mkfifo -m 666 "$STATE/$NAME.$OPERATION.hold"; }

release() { [ ! -p "$STATE/$NAME.$OPERATION.hold" ] || rm "$STATE/$NAME.$OPERATION.hold" 3<>"$STATE/$NAME.$OPERATION.hold"; }

note() { echo "$1" >>"$STATE/$NAME.$OPERATION.log"; }

# suspend PID... holds an operation by stopping the processes that have to do it. resume fails if one was killed meanwhile.
suspend() {
	echo "$@" >"$STATE/$NAME.pids"
	kill -STOP "$@"
	note begin
}

resume() {
	for pid in $(cat "$STATE/$NAME.pids"); do grep -q '^State:.T' "/proc/$pid/status"; done
	kill -CONT $(cat "$STATE/$NAME.pids")
	note end
}

# wrap PROGRAM replaces a program with a script that runs its hooks and then the real program.
wrap() {
	mkdir -p "${1%/*}/real"
	mv "$1" "${1%/*}/real"
	touch "$STATE/${1##*/}.hooks"
	printf '#!/bin/sh\n. %s/lib.sh\n. %s\nexec %s "$@"\n' $STATE "$STATE/${1##*/}.hooks" "${1%/*}/real/${1##*/}" >"$1"
	chmod 755 "$1"
}

# intercept PROGRAM PATTERN OPERATION passes a wrapped program through the gate if the pattern matches "ARGUMENTS OCF-INSTANCE STDOUT".
intercept() {
	echo "case \"\$* \${OCF_RESOURCE_INSTANCE:-} \$(readlink /proc/\$\$/fd/1)\" in $2) gate $NAME $3 ;; esac" >>"$STATE/$1.hooks"
}

# listeners ADDRESS PORT prints the processes that listen there, or on that port of all addresses.
listeners() {
	ss -Hltnp "sport = :$2" | grep -e "$1]*:$2 " -e "0.0.0.0:$2 " -e "\*:$2 " | grep -o 'pid=[0-9]*' | cut -d= -f2 | sort -u
}

# serve NAME PORT is a web server whose start and stop pass through the gate.
serve() {
	gate "$1" start
	/bin/busybox httpd -f -p "$2" -h $STATE/www &
	trap 'gate $1 stop; kill $!; exit' TERM
	wait
}

nginx_config() {
	cat >"$STATE/$NAME.conf" <<-END
		pid /run/$NAME.pid;
		error_log /run/$NAME.log;
		events {}
		http { server { listen $PORT; root $STATE/www; access_log off; } }
	END
}

# firewall VERDICT applies a verdict to the DNS traffic that this host sends; without one, it removes the rule.
firewall() {
	nft add table ip contract
	nft delete table ip contract
	[ $# -eq 0 ] || echo "table ip contract { chain out { type filter hook output priority 0; meta l4proto { tcp, udp } th dport 53 $1; }; }" | nft -f -
}

hide() { mv "$1" "$1.hidden"; }

unhide() { [ ! -e "$1.hidden" ] || mv "$1.hidden" "$1"; }

writable() {
	mountpoint -q "$MOUNT"
	date >"$MOUNT/written"
	sync "$MOUNT/written"
}

# when_unused COMMAND... changes the mount. The kernel refuses that while the agent's health check has a file open on it.
when_unused() {
	mountpoint -q "$MOUNT" || return
	for _ in $(seq 15); do
		"$@" && return
		sleep 0.3
	done
	return 1
}

# shared_disk gives a guest the SCSI disk /dev/disk/by-partlabel/$NAME, with a file system. node-a creates it, so it must be first.
shared_disk() {
	if [ "$(hostname)" = node-a ]; then
		truncate -s 16M "/run/$NAME.img"
		mkfs.ext4 -q "/run/$NAME.img"
		store=/sys/kernel/config/target/core/fileio_$OCTET/$NAME
		mkdir -p "$store"
		echo "fd_dev_name=/run/$NAME.img,fd_dev_size=16777216" >"$store/control"
		echo 1 >"$store/enable"
		echo "90a7e000$OCTET" >"$store/wwn/vpd_unit_serial"
		lun=$(echo /sys/kernel/config/target/iscsi/*/tpgt_1)/lun/lun_$OCTET
		mkdir "$lun"
		ln -s "$store" "$lun/disk"
	fi
	for host in /sys/class/iscsi_host/*; do echo "0 0 $OCTET" >"/sys/class/scsi_host/${host##*/}/scan"; done
	until device=$(ls /sys/class/scsi_disk/*:"$OCTET"/device/block) && [ -b "/dev/$device" ]; do sleep 1; done
	ln -s "/dev/$device" "/dev/disk/by-partlabel/$NAME"
}

# connections prints the TCP connections of the resource's port.
connections() { ss -Htn state established "( sport = :$PORT or dport = :$PORT )" | awk '{ print $3, $4 }' | sort; }

# local_disk gives a guest the blank disk /dev/disk/by-partlabel/$NAME.
local_disk() {
	truncate -s 16M "/run/$NAME.img"
	ln -s "$(losetup --find --show "/run/$NAME.img")" "/dev/disk/by-partlabel/$NAME"
}

# qemu prints the process of the resource's guest.
qemu() { pgrep -f "^[^ ]*qemu-system.*guest=$NAME,"; }

# guest_state INDEX prints a number from the counter guest's disk: 0 for its boots, 1 for its writes, 2 for its mismatches.
guest_state() { od -An -tu4 -j $((512 + 4 * $1)) -N 4 "$DISK"; }

guest_writes() {
	before=$(guest_state 1)
	for _ in $(seq 20); do
		sleep 0.5
		[ "$(guest_state 1)" = "$before" ] || return 0
	done
	return 1
}
