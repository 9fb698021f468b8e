<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
    <resources>
      <clone id="pings">
      <primitive id="ping" class="ocf" provider="pacemaker" type="ping">
        <instance_attributes id="ping-inst"><nvpair id="ping-host_list" name="host_list" value="198.51.100.1"/></instance_attributes>
      </primitive>
      </clone>
      <clone id="fars">
      <primitive id="far" class="ocf" provider="pacemaker" type="ping">
        <instance_attributes id="far-inst"><nvpair id="far-host_list" name="host_list" value="203.0.113.1"/><nvpair id="far-name" name="name" value="far"/></instance_attributes>
      </primitive>
      </clone>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="ip-inst"><nvpair id="ip-ip" name="ip" value="198.51.100.10"/><nvpair id="ip-cidr_netmask" name="cidr_netmask" value="24"/></instance_attributes>
      </primitive>
      <primitive id="other-ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="other-ip-inst"><nvpair id="other-ip-ip" name="ip" value="198.51.100.11"/><nvpair id="other-ip-cidr_netmask" name="cidr_netmask" value="24"/></instance_attributes>
      </primitive>
      <primitive id="job" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="ip-connected" rsc="ip"><rule id="ip-connected-rule" score="-INFINITY"><expression id="ip-connected-e" attribute="pingd" operation="lt" value="1"/></rule></rsc_location>
      <rsc_location id="job-connected" rsc="job"><rule id="job-connected-rule" score="-INFINITY"><expression id="job-connected-e" attribute="pingd" operation="lt" value="1"/></rule></rsc_location>
      <rsc_location id="inverted" rsc="other-ip"><rule id="inverted-rule" score="-INFINITY"><expression id="inverted-e" attribute="pingd" operation="gte" value="1"/></rule></rsc_location>
      <rsc_order id="ping-first" first="pings" then="ip"/>
    </constraints>
  </configuration>
</cib>
