<!-- DRBD with roles, a remote node and a ticket; and what has no equivalent: a bundle, rules on the time, ACLs. -->
<cib crm_feature_set="3.16.2" validate-with="pacemaker-3.9" epoch="3" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="opts">
        <nvpair id="opts-policy" name="no-quorum-policy" value="freeze"/>
        <nvpair id="opts-health" name="node-health-strategy" value="migrate-on-red"/>
        <nvpair id="opts-maintenance" name="maintenance-mode" value="true"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="101" uname="Alpha"/>
      <node id="102" uname="beta"><instance_attributes id="beta-a"><nvpair id="beta-m" name="maintenance" value="true"/></instance_attributes></node>
      <node id="remote1" uname="remote1" type="remote"/>
    </nodes>
    <resources>
      <clone id="drbd-clone">
        <meta_attributes id="drbd-m">
          <nvpair id="drbd-p" name="promotable" value="true"/>
          <nvpair id="drbd-max" name="promoted-max" value="1"/>
          <nvpair id="drbd-n" name="notify" value="true"/>
        </meta_attributes>
        <primitive id="drbd" class="ocf" provider="linbit" type="drbd">
          <instance_attributes id="drbd-a"><nvpair id="drbd-r" name="drbd_resource" value="r0"/></instance_attributes>
        </primitive>
      </clone>
      <group id="mysql">
        <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="fs-a">
            <nvpair id="fs-d" name="device" value="/dev/drbd0"/><nvpair id="fs-m" name="directory" value="/var/lib/mysql"/><nvpair id="fs-t" name="fstype" value="xfs"/>
          </instance_attributes>
        </primitive>
        <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="ip-a"><nvpair id="ip-i" name="ip" value="2001:db8:7::80"/></instance_attributes>
        </primitive>
        <primitive id="mysqld" class="service" type="mariadb"/>
      </group>
      <bundle id="httpd-bundle">
        <podman image="registry.example.com/httpd:2.4" replicas="2"/>
        <network ip-range-start="192.168.7.131"><port-mapping id="httpd-port" port="80"/></network>
      </bundle>
      <primitive id="remote1" class="ocf" provider="pacemaker" type="remote"/>
      <primitive id="monitor-host" class="nagios" type="check_tcp"/>
      <primitive id="sbd" class="stonith" type="external/sbd"/>
      <primitive id="scsi" class="stonith" type="fence_scsi"/>
    </resources>
    <constraints>
      <rsc_colocation id="mysql-on-primary" rsc="mysql" with-rsc="drbd-clone" with-rsc-role="Promoted" score="INFINITY"/>
      <rsc_order id="promote-first" first="drbd-clone" first-action="promote" then="mysql" then-action="start"/>
      <rsc_location id="night" rsc="mysql">
        <rule id="night-rule" score="100" boolean-op="and">
          <date_expression id="night-e" operation="date_spec"><date_spec id="night-s" hours="20-23"/></date_expression>
        </rule>
      </rsc_location>
      <rsc_ticket id="site-ticket" rsc="mysql" ticket="site-a" loss-policy="fence"/>
      <rsc_location id="two-copies" rsc="drbd-clone" node="remote1" score="-INFINITY"/>
      <rsc_location id="nobody" rsc="ghost" node="beta" score="10"/>
    </constraints>
    <acls><acl_role id="observer"><acl_permission id="observer-read" kind="read" xpath="/cib"/></acl_role></acls>
  </configuration>
</cib>
