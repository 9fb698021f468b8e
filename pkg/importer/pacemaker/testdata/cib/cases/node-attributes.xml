<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"><instance_attributes id="n1-inst">
        <nvpair id="n1-disk" name="disk" value="ssd"/>
        <nvpair id="n1-site" name="site" value="east"/>
      </instance_attributes></node>
      <node id="2" uname="n2"><instance_attributes id="n2-inst">
        <nvpair id="n2-disk" name="disk" value="hdd"/>
        <nvpair id="n2-site" name="site" value="west"/>
      </instance_attributes></node>
      <node id="3" uname="n3"><instance_attributes id="n3-inst">
        <nvpair id="n3-disk" name="disk" value="ssd"/>
        <nvpair id="n3-room" name="room" value="no label"/>
      </instance_attributes></node>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="remote1" class="ocf" provider="pacemaker" type="remote"/>
    </resources>
    <constraints>
      <rsc_location id="on-ssd" rsc="fast"><rule id="no-ssd" score="-INFINITY"><expression id="e1" attribute="disk" operation="ne" value="ssd"/></rule></rsc_location>
      <rsc_location id="not-east" rsc="c"><rule id="east" score="-INFINITY"><expression id="e2" attribute="site" operation="eq" value="EAST"/></rule></rsc_location>
    </constraints>
    <tags><tag id="fast"><obj_ref id="a"/><obj_ref id="b"/></tag></tags>
  </configuration>
</cib>
