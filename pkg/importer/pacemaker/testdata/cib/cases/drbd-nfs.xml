<cib validate-with="pacemaker-3.7" epoch="1" num_updates="0" admin_epoch="0">
  <configuration>
    <crm_config/>
    <nodes>
      <node id="1" uname="n1"/>
      <node id="2" uname="n2"/>
    </nodes>
    <resources>
      <clone id="r0-clone">
      <meta_attributes id="r0-clone-meta">
        <nvpair id="r0-clone-promotable" name="promotable" value="true"/>
        <nvpair id="r0-clone-notify" name="notify" value="true"/>
        <nvpair id="r0-clone-clone-max" name="clone-max" value="2"/>
      </meta_attributes><primitive id="r0" class="ocf" provider="linbit" type="drbd">
      <instance_attributes id="r0-inst">
        <nvpair id="r0-drbd_resource" name="drbd_resource" value="r0"/>
      </instance_attributes>
      </primitive>
      </clone>
      <group id="files">
      <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem">
      <instance_attributes id="fs-inst">
        <nvpair id="fs-device" name="device" value="/dev/drbd1"/>
        <nvpair id="fs-directory" name="directory" value="/srv/files"/>
        <nvpair id="fs-fstype" name="fstype" value="ext4"/>
      </instance_attributes>
      </primitive>
      <primitive id="nfsd" class="ocf" provider="heartbeat" type="nfsserver">
      <instance_attributes id="nfsd-inst">
        <nvpair id="nfsd-nfs_shared_infodir" name="nfs_shared_infodir" value="/srv/files/info"/>
      </instance_attributes>
      </primitive>
      <primitive id="root" class="ocf" provider="heartbeat" type="exportfs">
      <instance_attributes id="root-inst">
        <nvpair id="root-directory" name="directory" value="/srv/files/exports"/>
        <nvpair id="root-clientspec" name="clientspec" value="198.51.100.0/24"/>
        <nvpair id="root-options" name="options" value="rw,sync"/>
        <nvpair id="root-fsid" name="fsid" value="0"/>
      </instance_attributes>
      </primitive>
      <primitive id="home" class="ocf" provider="heartbeat" type="exportfs">
      <instance_attributes id="home-inst">
        <nvpair id="home-directory" name="directory" value="/srv/files/exports/home"/>
        <nvpair id="home-clientspec" name="clientspec" value="198.51.100.0/24"/>
        <nvpair id="home-options" name="options" value="rw,sync,no_root_squash"/>
        <nvpair id="home-fsid" name="fsid" value="1"/>
      </instance_attributes>
      </primitive>
      <primitive id="public" class="ocf" provider="heartbeat" type="exportfs">
      <instance_attributes id="public-inst">
        <nvpair id="public-directory" name="directory" value="/srv/files/exports/public"/>
        <nvpair id="public-clientspec" name="clientspec" value="*"/>
        <nvpair id="public-fsid" name="fsid" value="2"/>
      </instance_attributes>
      </primitive>
      <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2">
      <instance_attributes id="ip-inst">
        <nvpair id="ip-ip" name="ip" value="198.51.100.9"/>
        <nvpair id="ip-cidr_netmask" name="cidr_netmask" value="24"/>
      </instance_attributes>
      </primitive>
      <primitive id="notify" class="ocf" provider="heartbeat" type="nfsnotify"/>
      </group>
    </resources>
    <constraints>
      <rsc_colocation id="with-primary" rsc="files" with-rsc="r0-clone" score="INFINITY" with-rsc-role="Promoted"/>
      <rsc_order id="after-promotion" first="r0-clone" then="files" first-action="promote" then-action="start"/>
    </constraints>
  </configuration>
</cib>
