# Starts corosync and Pacemaker with their default timeouts. $1 is the guest's domain XML.
printf %s "$1" >/etc/guest.xml
install -d /var/log/corosync
install -d -o hacluster -g haclient /var/log/pacemaker

install /dev/stdin /usr/sbin/fence_instant <<'END'
#!/bin/sh
# Reports success at once, which is the best case for Pacemaker. The lab has cut the power already.
grep -qx action=metadata || exit 0
echo '<resource-agent name="fence_instant"><parameters><parameter name="action"/><parameter name="port"/></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="monitor"/></actions></resource-agent>'
END

cat >/etc/corosync/corosync.conf <<'END'
totem {
  version: 2
  cluster_name: bench
}
system {
  move_to_root_cgroup: no
}
quorum {
  provider: corosync_votequorum
}
nodelist {
END
for host in a:11 b:12 c:13; do
  number=${host#*:}
  printf 'node {\nname: node-%s\nnodeid: %s\nring0_addr: 10.77.1.%s\nring1_addr: 10.77.2.%s\n}\n' "${host%:*}" "$number" "$number" "$number"
done >>/etc/corosync/corosync.conf
echo '}' >>/etc/corosync/corosync.conf

# The hosts share one load average, by which Pacemaker would otherwise throttle itself. dc-deadtime only shortens the
# first election, which is not measured.
[ -e /var/lib/pacemaker/cib/cib.xml ] || install -o hacluster -g haclient -m 600 /dev/stdin /var/lib/pacemaker/cib/cib.xml <<'END'
<cib validate-with="pacemaker-3.0" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="options">
        <nvpair id="no-throttling" name="load-threshold" value="0%"/>
        <nvpair id="first-election" name="dc-deadtime" value="4s"/>
      </cluster_property_set>
    </crm_config>
    <nodes/>
    <resources>
      <primitive id="fence" class="stonith" type="fence_instant">
        <instance_attributes id="fence-parameters">
          <nvpair id="fence-hosts" name="pcmk_host_list" value="node-b"/>
        </instance_attributes>
      </primitive>
      <primitive id="guest" class="ocf" provider="heartbeat" type="VirtualDomain">
        <instance_attributes id="guest-parameters">
          <nvpair id="guest-config" name="config" value="/etc/guest.xml"/>
          <nvpair id="guest-hypervisor" name="hypervisor" value="qemu:///system"/>
          <nvpair id="guest-stop" name="force_stop" value="true"/>
        </instance_attributes>
        <operations>
          <op id="guest-start" name="start" interval="0" timeout="90s"/>
          <op id="guest-monitor" name="monitor" interval="10s" timeout="30s"/>
        </operations>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="fence-on-a" rsc="fence" node="node-a" score="INFINITY"/>
      <rsc_location id="guest-not-on-a" rsc="guest" node="node-a" score="-INFINITY"/>
      <rsc_location id="guest-on-b" rsc="guest" node="node-b" score="100"/>
    </constraints>
  </configuration>
  <status/>
</cib>
END
systemctl start network-online.target corosync pacemaker
