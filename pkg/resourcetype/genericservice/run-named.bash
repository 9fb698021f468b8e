# Written by Quorate. Runs one command of a unit with the network name as its host name. See docs/resources/services.md.
#
#   run-named start|stop PROGRAM ARGV0 ARGUMENT...
#   run-named await-main
#
# This script runs with the unit's user, sandbox and environment. It sets variables only in subshells, because the command
# inherits that environment.

if [[ $1 == await-main ]]; then
	# systemd calls the main process "(bash)" until it has executed this script.
	while [[ $MAINPID ]] && read -r comm <"/proc/$MAINPID/comm" && mapfile -d '' words <"/proc/$MAINPID/cmdline" &&
		[[ $comm == "(bash)" || ${words[*]} == *"$0 start "* ]]; do
		command -p sleep 0.01
	done 2>/dev/null
	exit 0
fi

# systemd does not apply ProtectHostname= to fully privileged commands, so these create their own UTS namespace.
if [[ $$ != 1 && /proc/self/ns/uts -ef /proc/1/ns/uts ]]; then
	exec "$(command -pv unshare)" --uts -- "$BASH" -p "$0" "$@"
fi

if ! (
	name=$(<"${0%/*}/hostname")
	for ((try = 0; try < 3000; try++)); do
		[[ $(command -p uname -n) == "$name" ]] && exit 0
		((try % 50)) || echo 1<>"${0%/*}/requests"
		command -p sleep 0.01
	done
	echo "Timed out waiting for the host name $name; see the log of the unit quorate-name-*.service that this unit wants" >&2
	exit 1
); then
	# A clean stop matters more than the name.
	[[ $1 == stop ]] || exit 226 # systemd reports this status as NAMESPACE
fi

if [[ $2 != /* ]]; then # systemd searches its own path, not the unit's $PATH
	set -- "$1" "$(PATH=$(<"${0%/*}/path") && type -P -- "$2" || echo "${0%/*}/not-found/$2")" "${@:3}"
fi
exec -a "$3" -- "$2" "${@:4}"
