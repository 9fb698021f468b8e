<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="off" class="ocf" provider="heartbeat" type="Dummy">
      <meta_attributes id="off-meta">
        <nvpair id="off-target-role" name="target-role" value="Stopped"/>
      </meta_attributes>
      </primitive>
      <primitive id="a" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="d" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="e" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="f" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="g" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="h" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>
      <primitive id="site" class="ocf" provider="heartbeat" type="Dummy"/>
      <master id="three-copies"><primitive id="drbd" class="ocf" provider="linbit" type="drbd"/></master>
      <primitive id="ipmi" class="stonith" type="fence_ipmilan">
        <instance_attributes id="ipmi-inst"><nvpair id="ipmi-hosts" name="pcmk_host_list" value="n1"/></instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_order id="off-a" first="off" then="a"/>
      <rsc_order id="a-b" first="a" then="b"/>
      <rsc_colocation id="c-with-b" rsc="c" with-rsc="b" score="INFINITY"/>
      <rsc_order id="d-after-dlm-if-both-start" first="dlm" then="d" kind="Optional"/>
      <rsc_colocation id="sets" score="INFINITY"><resource_set id="followers" sequential="false"><resource_ref id="e"/></resource_set><resource_set id="leaders"><resource_ref id="dlm"/></resource_set></rsc_colocation>
      <rsc_order id="stop-f-then-g" first="f" then="g" first-action="stop" then-action="stop"/>
      <rsc_location id="connected" rsc="h"><rule id="no-ping" score="-INFINITY"><expression id="e1" attribute="pingd" operation="not_defined"/></rule></rsc_location>
      <rsc_ticket id="site-ticket" rsc="site" ticket="east"/>
    </constraints>
  </configuration>
</cib>
