# Written by Quorate. Sets the host name of the processes that systemd starts for the unit $1. See docs/resources/services.md.
#
# Any user can write to the FIFO, so a request carries no data: systemd says which processes to name.

name=$(<"${0%/*}/hostname")
exec 3<>"${0%/*}/requests" || exit
while read -r -N 1 -u 3; do
	read -r -N 4096 -t 0.001 -u 3 # one pass serves all waiting requests
	for pid in $(systemctl show --value --property=MainPID --property=ControlPID -- "$1"); do
		[[ -e /proc/$pid/ns/uts ]] || continue
		# A process that systemd has only just forked is still in the host's namespace. The test runs inside the namespace, so
		# that it cannot race with the write.
		nsenter --target "$pid" --uts -- /bin/sh -ec '
			host=$(readlink /proc/1/ns/uts); own=$(readlink /proc/self/ns/uts)
			[ "$own" = "$host" ] || printf %s "$0" >/proc/sys/kernel/hostname' "$name"
	done
done
