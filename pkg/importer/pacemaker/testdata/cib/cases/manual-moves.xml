<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy">
        <instance_attributes id="a-inst">
          <nvpair id="a-fake" name="fake" value="x"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="cli-prefer-a" rsc="a" role="Started" node="n2" score="INFINITY"/>
      <rsc_location id="cli-ban-a-on-n1" rsc="a" role="Started" node="n1" score="-INFINITY"/>
      <rsc_location id="policy" rsc="a" node="n3" score="5"/>
    </constraints>
  </configuration>
  <status/>
</cib>
