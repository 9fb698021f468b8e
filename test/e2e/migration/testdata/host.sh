#!/bin/sh
# Configures a host as a member of the Pacemaker cluster. It runs on the host, in a copy of this directory.
set -e
install -m 644 corosync.conf /etc/corosync/
install -m 600 -o hacluster -g haclient cib.xml /var/lib/pacemaker/cib/
install -m 755 sg_persist /usr/local/bin/
install -d /srv/shop /var/log/nginx /var/log/corosync
install -d -o hacluster -g haclient /var/log/pacemaker

# Pacemaker looks for fence agents only in /usr/sbin.
printf '#!/bin/sh\nexec /opt/quorate/fence/fence_lab\n' >/usr/sbin/fence_lab
chmod 755 /usr/sbin/fence_lab

cat >/etc/systemd/system/shop.service <<'END'
[Service]
ExecStart=/opt/quorate/bin/quorate-visits --listen 10.77.2.101:80 --file /srv/shop/visits
END

cat >/etc/nginx/www.conf <<'END'
pid /run/www.pid;
error_log /var/log/nginx/error.log;
events {}
http {
  access_log off;
  server {
    listen 10.77.2.102:80;
    return 200 '{"host": "$hostname", "pid": $pid}';
  }
}
END

# The managers would be pods. The lab has written a kubeconfig for them on two hosts.
cat >/etc/systemd/system/manager.service <<'END'
[Unit]
ConditionPathExists=/opt/quorate/etc/manager.kubeconfig
[Service]
ExecStart=/opt/quorate/bin/quorate-manager --kubeconfig /opt/quorate/etc/manager.kubeconfig --node %H --namespace quorate-system \
  --decisions-dir /var/lib/quorate/decisions --metrics-bind-address 0 --health-probe-bind-address 0 --leader-elect=true
SyslogIdentifier=quorate-manager
Restart=always
[Install]
WantedBy=multi-user.target
END

systemctl start corosync
SYSTEMCTL_SKIP_SYSV=1 systemctl enable --no-reload corosync pacemaker

# This marks Pacemaker's addresses for the test. It has no other effect, because a secondary address gets no route.
echo OCF_RESKEY_noprefixroute=true >>/etc/default/pacemaker
