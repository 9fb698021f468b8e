<!-- Four hosts: sites that stay apart, a database with its address, templates, tags, sets, utilization. -->
<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.9" epoch="12" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="o-name" name="cluster-name" value="web"/>
        <nvpair id="o-stonith" name="stonith-enabled" value="false"/>
        <nvpair id="o-strategy" name="placement-strategy" value="balanced"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="web1"><utilization id="u1"><nvpair id="u1-cpu" name="cpu" value="16"/><nvpair id="u1-mem" name="memory" value="65536"/></utilization></node>
      <node id="2" uname="web2"><utilization id="u2"><nvpair id="u2-cpu" name="cpu" value="16"/><nvpair id="u2-mem" name="memory" value="65536"/></utilization></node>
      <node id="3" uname="web3">
        <instance_attributes id="n3"><nvpair id="n3-rack" name="rack" value="b"/></instance_attributes>
        <utilization id="u3"><nvpair id="u3-cpu" name="cpu" value="8"/><nvpair id="u3-mem" name="memory" value="32768"/></utilization>
      </node>
      <node id="4" uname="web4">
        <instance_attributes id="n4"><nvpair id="n4-rack" name="rack" value="b"/><nvpair id="n4-standby" name="standby" value="on"/></instance_attributes>
        <utilization id="u4"><nvpair id="u4-cpu" name="cpu" value="8"/><nvpair id="u4-mem" name="memory" value="32768"/></utilization>
      </node>
    </nodes>
    <resources>
      <template id="vip" class="ocf" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="vip-attrs"><nvpair id="vip-mask" name="cidr_netmask" value="255.255.255.0"/></instance_attributes>
        <operations><op id="vip-mon" name="monitor" interval="10s"/></operations>
      </template>
      <group id="site_a">
        <primitive id="site_a_ip" template="vip">
          <instance_attributes id="a-ip"><nvpair id="a-ip-ip" name="ip" value="192.168.7.51"/></instance_attributes>
        </primitive>
        <primitive id="site_a_httpd" class="systemd" type="httpd@a">
          <utilization id="a-u"><nvpair id="a-cpu" name="cpu" value="4"/><nvpair id="a-mem" name="memory" value="8192"/></utilization>
          <operations>
            <op id="a-mon" name="monitor" interval="15s" timeout="20s" on-fail="restart"/>
            <op id="a-start" name="start" interval="0" timeout="120s"/>
            <op id="a-stop" name="stop" interval="0" timeout="60s"/>
          </operations>
        </primitive>
        <meta_attributes id="a-meta"><nvpair id="a-prio" name="priority" value="10"/></meta_attributes>
      </group>
      <group id="site_b">
        <primitive id="site_b_ip" template="vip">
          <instance_attributes id="b-ip"><nvpair id="b-ip-ip" name="ip" value="192.168.7.52"/></instance_attributes>
        </primitive>
        <primitive id="site_b_httpd" class="systemd" type="httpd@b">
          <utilization id="b-u"><nvpair id="b-cpu" name="cpu" value="4"/><nvpair id="b-mem" name="memory" value="8192"/></utilization>
        </primitive>
      </group>
      <primitive id="db" class="ocf" provider="heartbeat" type="pgsql">
        <instance_attributes id="db-attrs">
          <nvpair id="db-dir" name="pgdata" value="/srv/db/data"/>
          <nvpair id="db-ctl" name="pgctl" value="/usr/lib/postgresql/15/bin/pg_ctl"/>
        </instance_attributes>
        <operations>
          <op id="db-mon" name="monitor" interval="30s" timeout="30s"/>
          <op id="db-deep" name="monitor" interval="5m" timeout="1m"><instance_attributes id="db-deep-a"><nvpair id="db-level" name="OCF_CHECK_LEVEL" value="10"/></instance_attributes></op>
        </operations>
      </primitive>
      <primitive id="db_fs" class="ocf" provider="heartbeat" type="Filesystem">
        <instance_attributes id="db_fs-a">
          <nvpair id="db_fs-d" name="device" value="/dev/disk/by-id/wwn-0x6001405a1b2c3d4e"/>
          <nvpair id="db_fs-m" name="directory" value="/srv/db/data"/>
          <nvpair id="db_fs-t" name="fstype" value="ext4"/>
        </instance_attributes>
      </primitive>
      <primitive id="db_ip" template="vip">
        <instance_attributes id="db_ip-a"><nvpair id="db_ip-ip" name="ip" value="192.168.7.60"/></instance_attributes>
      </primitive>
      <primitive id="worker" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="w-a">
          <nvpair id="w-bin" name="binfile" value="/opt/shop/worker"/><nvpair id="w-user" name="user" value="shop"/>
          <nvpair id="w-opt" name="cmdline_options" value="--queue orders --db 192.168.7.60"/>
        </instance_attributes>
        <meta_attributes id="w-m"><nvpair id="w-th" name="migration-threshold" value="1"/><nvpair id="w-ft" name="failure-timeout" value="2h"/></meta_attributes>
      </primitive>
      <primitive id="reports" class="lsb" type="reportd">
        <meta_attributes id="r-m"><nvpair id="r-role" name="target-role" value="Stopped"/></meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_location id="a-1" rsc="site_a" node="web1" score="200"/>
      <rsc_location id="a-2" rsc="site_a" node="web2" score="100"/>
      <rsc_location id="b-rack" rsc="site_b">
        <rule id="b-rack-rule" score="150"><expression id="b-rack-e" attribute="rack" operation="eq" value="b"/></rule>
      </rsc_location>
      <rsc_location id="db-not-web3" node="web3" score="-INFINITY" rsc="db"/>
      <rsc_location id="db-home" rsc="db-all" node="web2" score="INFINITY"/>
      <rsc_location id="worker-names" rsc-pattern="^work" node="web4" score="10"/>
      <rsc_colocation id="sites-apart" rsc="site_a" with-rsc="site_b" score="-INFINITY"/>
      <rsc_colocation id="worker-apart" rsc="worker" with-rsc="db" score="-500"/>
      <rsc_colocation id="db-together" score="INFINITY">
        <resource_set id="db-together-s"><resource_ref id="db_fs"/><resource_ref id="db_ip"/><resource_ref id="db"/></resource_set>
      </rsc_colocation>
      <rsc_order id="db-order" kind="Mandatory">
        <resource_set id="db-order-1" sequential="false"><resource_ref id="db_fs"/><resource_ref id="db_ip"/></resource_set>
        <resource_set id="db-order-2"><resource_ref id="db"/></resource_set>
      </rsc_order>
      <rsc_order id="db-then-sites" first="db" then="site_a"/>
      <rsc_order id="sites-then-db" first="site_a" then="db"/>
      <rsc_order id="worker-after" first="db" then="worker" symmetrical="false"/>
      <rsc_order id="reports-after" first="db" then="reports" kind="Optional"/>
      <rsc_colocation id="reports-near" rsc="reports" with-rsc="db" score="100"/>
    </constraints>
    <tags><tag id="db-all"><obj_ref id="db"/><obj_ref id="db_fs"/></tag></tags>
    <rsc_defaults><meta_attributes id="rd"><nvpair id="rd-s" name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults>
  </configuration>
</cib>
