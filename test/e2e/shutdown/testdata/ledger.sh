# Installs the programs of ledger.yaml on a host. Nothing syncs the log. The application takes longer to stop than the lease, the
# self-fence timeout and the check for a hung agent allow.
cat >/usr/local/bin/ledger <<'EOF'
#!/bin/sh
log=/srv/quorate/ledger/log
trap 'trap "" TERM; touch /var/tmp/ledger-stopping; sleep 4; echo app-stop >>$log; exit' TERM
echo app-start >>$log
sleep infinity &
wait
EOF
chmod +x /usr/local/bin/ledger
cat >/etc/systemd/system/ledger@.service <<'EOF'
[Service]
ExecStartPre=/bin/sh -c 'echo unit-start >>/srv/quorate/ledger/log'
ExecStart=/bin/sleep infinity
ExecStop=/bin/sh -c 'echo unit-stop >>/srv/quorate/ledger/log'
EOF
systemctl daemon-reload
