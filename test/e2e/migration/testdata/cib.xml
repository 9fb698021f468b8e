<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="options-stonith-enabled" name="stonith-enabled" value="true"/>
        <nvpair id="options-dc-deadtime" name="dc-deadtime" value="5s"/>
        <!-- All hosts see the load of the whole machine. -->
        <nvpair id="options-load-threshold" name="load-threshold" value="10000%"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="node-a"/>
      <node id="2" uname="node-b"/>
      <node id="3" uname="node-c"/>
    </nodes>
    <resources>
      <primitive id="fence-a" class="stonith" type="fence_lab">
        <instance_attributes id="fence-a-parameters">
          <nvpair id="fence-a-plug" name="plug" value="node-a"/>
          <nvpair id="fence-a-pcmk_host_list" name="pcmk_host_list" value="node-a"/>
        </instance_attributes>
        <operations>
          <op id="fence-a-monitor" name="monitor" interval="60s" timeout="30s"/>
        </operations>
      </primitive>
      <primitive id="fence-b" class="stonith" type="fence_lab">
        <instance_attributes id="fence-b-parameters">
          <nvpair id="fence-b-plug" name="plug" value="node-b"/>
          <nvpair id="fence-b-pcmk_host_list" name="pcmk_host_list" value="node-b"/>
        </instance_attributes>
        <operations>
          <op id="fence-b-monitor" name="monitor" interval="60s" timeout="30s"/>
        </operations>
      </primitive>
      <primitive id="fence-c" class="stonith" type="fence_lab">
        <instance_attributes id="fence-c-parameters">
          <nvpair id="fence-c-plug" name="plug" value="node-c"/>
          <nvpair id="fence-c-pcmk_host_list" name="pcmk_host_list" value="node-c"/>
        </instance_attributes>
        <operations>
          <op id="fence-c-monitor" name="monitor" interval="60s" timeout="30s"/>
        </operations>
      </primitive>
      <group id="shop">
        <primitive id="shop-disk" class="ocf" provider="heartbeat" type="Filesystem">
          <instance_attributes id="shop-disk-parameters">
            <nvpair id="shop-disk-device" name="device" value="/array/disk-1.img"/>
            <nvpair id="shop-disk-directory" name="directory" value="/srv/shop"/>
            <nvpair id="shop-disk-fstype" name="fstype" value="ext4"/>
            <nvpair id="shop-disk-options" name="options" value="loop"/>
          </instance_attributes>
          <operations>
            <op id="shop-disk-monitor" name="monitor" interval="10s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="shop-ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="shop-ip-parameters">
            <nvpair id="shop-ip-ip" name="ip" value="10.77.2.101"/>
            <nvpair id="shop-ip-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="shop-ip-monitor" name="monitor" interval="10s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="shop-app" class="systemd" type="shop">
          <operations>
            <op id="shop-app-monitor" name="monitor" interval="10s" timeout="30s"/>
          </operations>
        </primitive>
      </group>
      <group id="www">
        <primitive id="www-ip" class="ocf" provider="heartbeat" type="IPaddr2">
          <instance_attributes id="www-ip-parameters">
            <nvpair id="www-ip-ip" name="ip" value="10.77.2.102"/>
            <nvpair id="www-ip-cidr_netmask" name="cidr_netmask" value="24"/>
          </instance_attributes>
          <operations>
            <op id="www-ip-monitor" name="monitor" interval="10s" timeout="30s"/>
          </operations>
        </primitive>
        <primitive id="www-nginx" class="ocf" provider="heartbeat" type="nginx">
          <instance_attributes id="www-nginx-parameters">
            <nvpair id="www-nginx-configfile" name="configfile" value="/etc/nginx/www.conf"/>
          </instance_attributes>
          <operations>
            <op id="www-nginx-monitor" name="monitor" interval="10s" timeout="30s"/>
          </operations>
        </primitive>
      </group>
    </resources>
    <constraints>
      <rsc_location id="shop-prefers-a" rsc="shop" node="node-a" score="50"/>
      <rsc_location id="www-prefers-a" rsc="www" node="node-a" score="50"/>
      <rsc_order id="shop-then-www" first="shop" then="www"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="defaults">
        <nvpair id="defaults-stickiness" name="resource-stickiness" value="100"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
