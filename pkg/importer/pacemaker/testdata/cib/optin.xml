<!-- An opt-in cluster of three with levels of fencing, power switches, and groups that may run on two hosts each. -->
<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.9" epoch="9" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="o">
        <nvpair id="o-sym" name="symmetric-cluster" value="false"/>
        <nvpair id="o-name" name="cluster-name" value="san"/>
      </cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="san-a"/><node id="2" uname="san-b"/><node id="3" uname="san-c"/></nodes>
    <resources>
      <primitive id="ipmi-a" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ia"><nvpair id="ia1" name="ip" value="10.0.9.1"/><nvpair id="ia2" name="username" value="x"/><nvpair id="ia3" name="password" value="y"/><nvpair id="ia4" name="pcmk_host_map" value="san-a:"/><nvpair id="ia5" name="pcmk_off_timeout" value="30s"/></instance_attributes>
      </primitive>
      <primitive id="pdu1" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="p1"><nvpair id="p1a" name="ip" value="10.0.9.200"/><nvpair id="p1b" name="pcmk_host_map" value="san-a:1;san-b:2;san-c:3"/><nvpair id="p1c" name="community" value="private"/></instance_attributes>
      </primitive>
      <primitive id="pdu2" class="stonith" type="fence_apc_snmp">
        <instance_attributes id="p2"><nvpair id="p2a" name="ip" value="10.0.9.201"/><nvpair id="p2b" name="pcmk_host_map" value="san-a:1;san-b:2;san-c:3"/></instance_attributes>
      </primitive>
      <group id="iscsi-1">
        <primitive id="iscsi-1-ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i1"><nvpair id="i1a" name="ip" value="10.0.1.101"/><nvpair id="i1b" name="cidr_netmask" value="24"/></instance_attributes></primitive>
        <primitive id="iscsi-1-disk" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="d1"><nvpair id="d1a" name="device" value="-U 2f6c1d1e-aaaa-bbbb-cccc-0123456789ab"/><nvpair id="d1b" name="directory" value="/export/1"/><nvpair id="d1c" name="fstype" value="ext3"/></instance_attributes></primitive>
      </group>
      <primitive id="iscsi-2-ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i2"><nvpair id="i2a" name="ip" value="10.0.1.102"/><nvpair id="i2b" name="cidr_netmask" value="24"/></instance_attributes></primitive>
      <primitive id="idle" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="l1" rsc="iscsi-1" node="san-a" score="100"/>
      <rsc_location id="l2" rsc="iscsi-1" node="san-b" score="0"/>
      <rsc_location id="l3" rsc="iscsi-2-ip"><rule id="l3r" score="50" boolean-op="or"><expression id="l3a" attribute="#uname" operation="eq" value="san-b"/><expression id="l3b" attribute="#uname" operation="eq" value="san-c"/></rule></rsc_location>
      <rsc_location id="l4" rsc="iscsi-2-ip" node="san-b" score="25"/>
      <rsc_location id="l5" rsc="ipmi-a" node="san-b" score="0"/>
      <rsc_location id="l6" rsc="pdu1" node="san-a" score="0"/>
      <rsc_location id="l7" rsc="pdu2" node="san-a" score="0"/>
    </constraints>
    <fencing-topology>
      <fencing-level id="fl1" target="san-a" index="1" devices="ipmi-a"/>
      <fencing-level id="fl2" target="san-a" index="2" devices="pdu1,pdu2"/>
      <fencing-level id="fl3" target-pattern="san-[bc]" index="1" devices="pdu1"/>
    </fencing-topology>
    <rsc_defaults><meta_attributes id="rd"><nvpair id="rd1" name="resource-stickiness" value="INFINITY"/></meta_attributes></rsc_defaults>
  </configuration>
</cib>
