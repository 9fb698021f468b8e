#!/bin/sh
# Installs the management server on a host. Run it as root on both hosts. The units stay disabled: only the cluster starts them.
set -eu
cd "$(dirname "$0")"

# The user owns files on the shared disk, so it needs the same id on every host.
getent passwd management >/dev/null || useradd --system --uid 970 --user-group --shell /usr/sbin/nologin management
[ -e /etc/management/management.conf ] || install -D -m 644 management.conf /etc/management/management.conf
install -m 644 management-*.service /etc/systemd/system/
systemctl daemon-reload
