<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <clone id="db-clone">
      <meta_attributes id="db-clone-meta">
        <nvpair id="db-clone-promotable" name="promotable" value="true"/>
      </meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="pgsqlms">
      <instance_attributes id="db-inst">
        <nvpair id="db-pgdata" name="pgdata" value="/srv/pg"/>
      </instance_attributes>
      </primitive>
      </clone>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="ip-inst">
        <nvpair id="ip-ip" name="ip" value="198.51.100.9"/>
        <nvpair id="ip-cidr_netmask" name="cidr_netmask" value="24"/>
      </instance_attributes>
      </primitive>
      <primitive id="backup" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="reader" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="metrics" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="hint" class="ocf" provider="heartbeat" type="Dummy"/>
      <clone id="proxy-clone">
      <primitive id="proxy" class="ocf" provider="heartbeat" type="Dummy"/>
      </clone>
      <primitive id="app" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_colocation id="ip-with-primary" rsc="ip" with-rsc="db-clone" score="INFINITY" with-rsc-role="Promoted"/>
      <rsc_order id="ip-after-promotion" first="db-clone" then="ip" first-action="promote" then-action="start"/>
      <rsc_colocation id="backup-with-primary" rsc="backup" with-rsc="db-clone" score="INFINITY" with-rsc-role="Promoted"/>
      <rsc_location id="backup-not-n3" rsc="backup" node="n3" score="-INFINITY"/>
      <rsc_location id="primary-on-n2" rsc="db-clone" node="n2" score="50" role="Promoted"/>
      <rsc_colocation id="reader-with-replica" rsc="reader" with-rsc="db-clone" score="INFINITY" with-rsc-role="Unpromoted"/>
      <rsc_colocation id="metrics-with-any" rsc="metrics" with-rsc="db-clone" score="INFINITY"/>
      <rsc_colocation id="hint-near-app" rsc="hint" with-rsc="app" score="100"/>
      <rsc_colocation id="hint-avoids-reader" rsc="hint" with-rsc="reader" score="-100"/>
      <rsc_colocation id="app-with-proxy" rsc="app" with-rsc="proxy-clone" score="INFINITY"/>
    </constraints>
  </configuration>
</cib>
