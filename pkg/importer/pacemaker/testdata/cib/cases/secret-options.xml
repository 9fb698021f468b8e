<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
      <node id="3" uname="n3"/>
    </nodes>
    <resources>
      <primitive id="ct" class="ocf" provider="heartbeat" type="docker">
        <instance_attributes id="ct-inst">
          <nvpair id="ct-image" name="image" value="app"/>
          <nvpair id="ct-run_opts" name="run_opts" value="-e DB_PASS=made-up-1"/>
        </instance_attributes>
      </primitive>
      <primitive id="sql" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="sql-inst">
          <nvpair id="sql-binfile" name="binfile" value="/usr/bin/mysql"/>
          <nvpair id="sql-cmdline_options" name="cmdline_options" value="-uapp -pmade-up-2"/>
        </instance_attributes>
      </primitive>
      <primitive id="get" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="get-inst">
          <nvpair id="get-binfile" name="binfile" value="/usr/bin/curl"/>
          <nvpair id="get-cmdline_options" name="cmdline_options" value="-u admin:made-up-3 http://localhost/"/>
        </instance_attributes>
      </primitive>
      <primitive id="cache" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="cache-inst">
          <nvpair id="cache-binfile" name="binfile" value="/usr/bin/redis-cli"/>
          <nvpair id="cache-cmdline_options" name="cmdline_options" value="-a made-up-4 monitor"/>
        </instance_attributes>
      </primitive>
      <primitive id="copy" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="copy-inst">
          <nvpair id="copy-binfile" name="binfile" value="/usr/bin/rsync"/>
          <nvpair id="copy-cmdline_options" name="cmdline_options" value="-a here there"/>
        </instance_attributes>
      </primitive>
      <bundle id="box">
        <docker image="app"/>
      <primitive id="lost" class="ocf" provider="heartbeat" type="anything">
        <instance_attributes id="lost-inst">
          <nvpair id="lost-binfile" name="binfile" value="/usr/bin/mysql"/>
          <nvpair id="lost-cmdline_options" name="cmdline_options" value="-pmade-up-5"/>
        </instance_attributes>
      </primitive>
      </bundle>
    </resources>
    <constraints>
    </constraints>
  </configuration>
  <status/>
</cib>
