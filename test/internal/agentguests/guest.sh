# The boot script of a guest. node-a also runs the iSCSI target, to which tests add disks.
hostname "$NODE"
mkdir -p /var/lib/quorate /run/quorate /dev/disk/by-partlabel /srv/quorate
modprobe -a loop iscsi_tcp sd_mod sg

target=iqn.2026-01.io.quorate.guest:contract
if [ "$NODE" = node-a ]; then
	modprobe -a iscsi_target_mod target_core_file
	group=/sys/kernel/config/target/iscsi/$target/tpgt_1
	mkdir -p $group/np/10.77.1.21:3260
	for setting in generate_node_acls=1 cache_dynamic_acls=1 authentication=0 demo_mode_write_protect=0; do
		echo "${setting#*=}" >"$group/attrib/${setting%=*}"
	done
	echo 1 >$group/enable
fi
# Nothing would restore a session that a missed ping has ended, so the initiator sends none.
until iscsistart -i "iqn.2026-01.io.quorate.guest:$NODE" -t $target -g 1 -a 10.77.1.21 -p 3260 \
	-P 'node.conn[0].timeo.noop_out_interval=0' -P 'node.conn[0].timeo.noop_out_timeout=0'; do sleep 3; done

busybox nc -ll -p 7000 -e /bin/sh &

# These settings keep the agent from starving the emulated CPU. test/e2e/replicated/drbd explains them.
echo 1000000 >/proc/$$/timerslack_ns
export GOGC=400 GODEBUG=asyncpreemptoff=1
./quorate-agent guardian --run-dir /run/quorate --cgroup-root /sys/fs/cgroup/quorate &
until [ -s /run/quorate/guardian.pid ]; do sleep 1; done
echo +cpu >/sys/fs/cgroup/cgroup.subtree_control
mkdir /sys/fs/cgroup/agent
echo $$ >/sys/fs/cgroup/agent/cgroup.procs
while :; do
	./quorate-agent run --node "$NODE" --cluster demo --kubeconfig kubeconfig --cgroup-root /sys/fs/cgroup/quorate &
	echo $! >/run/agent.pid
	wait $!
done
