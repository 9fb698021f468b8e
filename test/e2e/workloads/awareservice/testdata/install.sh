# Installs a sandboxed unit that reports its host name and status as its health message. It records the notice of a stop, and its stop.
install -d -o daemon /var/lib/aware
cat >/var/lib/aware/run <<'SCRIPT'
api() { path=$1; shift; curl -fs --unix-socket "$QUORATE_SOCKET" "$@" "http://localhost/v1/$path"; }
(
	until api notice >/dev/null; do sleep 0.5; done
	echo "prepared as $(uname -n)" >>/var/lib/aware/log
	api prepared -X POST
) &
while sleep 0.5; do
	status=$(api status) && api health -d status=degraded --data-urlencode "message=$(cat /var/lib/aware/word) $(uname -n) $status"
done
SCRIPT
echo first >/var/lib/aware/word
cat >/etc/systemd/system/aware.service <<'UNIT'
[Service]
User=daemon
ExecStart=/bin/sh /var/lib/aware/run
ExecStop=/bin/sh -c 'echo "stopped as $(uname -n)" >>/var/lib/aware/log'
ProtectSystem=strict
ReadWritePaths=/var/lib/aware
PrivateTmp=yes
UNIT
systemctl daemon-reload
