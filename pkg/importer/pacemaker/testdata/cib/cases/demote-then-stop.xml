<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <master id="dbs">
      <primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
        <instance_attributes id="db-inst">
          <nvpair id="db-pgdata" name="pgdata" value="/srv/pg"/>
        </instance_attributes>
      </primitive>
      </master>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="ip-inst">
          <nvpair id="ip-ip" name="ip" value="198.51.100.9"/>
          <nvpair id="ip-cidr_netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
      </primitive>
      <primitive id="early" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="early-inst">
          <nvpair id="early-ip" name="ip" value="198.51.100.10"/>
          <nvpair id="early-cidr_netmask" name="cidr_netmask" value="24"/>
        </instance_attributes>
      </primitive>
      <primitive id="job" class="ocf" provider="heartbeat" type="Dummy">
        <instance_attributes id="job-inst">
          <nvpair id="job-fake" name="fake" value="x"/>
        </instance_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="ip-with" rsc="ip" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="ip-stop" first="dbs" first-action="demote" then="ip" then-action="stop" symmetrical="false"/>
      <rsc_order id="ip-start" first="dbs" first-action="promote" then="ip" then-action="start" symmetrical="false"/>
      <rsc_colocation id="early-with" rsc="early" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="early-stop" first="dbs" first-action="demote" then="early" then-action="stop" symmetrical="false"/>
      <rsc_colocation id="job-with" rsc="job" with-rsc="dbs" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="job-stop" first="dbs" first-action="demote" then="job" then-action="stop" symmetrical="false"/>
      <rsc_order id="job-start" first="dbs" first-action="promote" then="job" then-action="start" symmetrical="false"/>
    </constraints>
  </configuration>
  <status/>
</cib>
