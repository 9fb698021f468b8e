<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>
    <resources>
      <clone id="ips">
      <meta_attributes id="ips-meta"><nvpair id="ips-globally-unique" name="globally-unique" value="true"/><nvpair id="ips-clone-max" name="clone-max" value="4"/><nvpair id="ips-clone-node-max" name="clone-node-max" value="2"/></meta_attributes>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="ip-inst"><nvpair id="ip-ip" name="ip" value="198.51.100.10"/><nvpair id="ip-cidr_netmask" name="cidr_netmask" value="24"/><nvpair id="ip-unique_clone_address" name="unique_clone_address" value="true"/></instance_attributes>
      </primitive>
      </clone>
      <clone id="workers">
      <meta_attributes id="workers-meta"><nvpair id="workers-globally-unique" name="globally-unique" value="true"/><nvpair id="workers-clone-max" name="clone-max" value="2"/></meta_attributes>
      <primitive id="worker" class="ocf" provider="heartbeat" type="Dummy"/>
      </clone>
      <clone id="dbs">
      <meta_attributes id="dbs-meta"><nvpair id="dbs-globally-unique" name="globally-unique" value="true"/><nvpair id="dbs-promotable" name="promotable" value="true"/></meta_attributes>
      <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"/>
      </clone>
      <clone id="units">
      <meta_attributes id="units-meta"><nvpair id="units-globally-unique" name="globally-unique" value="true"/></meta_attributes>
      <primitive id="unit" class="systemd" type="nginx"/>
      </clone>
      <primitive id="job" class="ocf" provider="heartbeat" type="Dummy"/>
      <primitive id="last" class="ocf" provider="heartbeat" type="Dummy"/>
    </resources>
    <constraints>
      <rsc_location id="not-n3" rsc-pattern="^ips$" node="n3" score="-INFINITY"/>
      <rsc_colocation id="worker-with-ip" rsc="workers" with-rsc="ips" score="INFINITY"/>
      <rsc_order id="ip-then-worker" first="ips" then="workers"/>
      <rsc_colocation id="job-with-ip" rsc="job" with-rsc="ips" score="INFINITY"/>
      <rsc_order id="in-set"><resource_set id="set"><resource_ref id="workers"/><resource_ref id="last"/></resource_set></rsc_order>
    </constraints>
  </configuration>
</cib>
