<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="vg" class="ocf" provider="heartbeat" type="LVM-activate">
        <instance_attributes id="vg-inst">
          <nvpair id="vg-vgname" name="vgname" value="data"/>
          <nvpair id="vg-lvname" name="lvname" value="raw"/>
          <nvpair id="vg-vg_access_mode" name="vg_access_mode" value="system_id"/>
        </instance_attributes>
      </primitive>
      <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="fs-inst">
          <nvpair id="fs-device" name="device" value="/dev/sdb1"/>
          <nvpair id="fs-directory" name="directory" value="/srv/www"/>
          <nvpair id="fs-fstype" name="fstype" value="ext4"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status/>
</cib>
