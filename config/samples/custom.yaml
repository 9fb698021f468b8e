# A drop folder on a shared disk, run by the example driver. Each file in /srv/quorate/intake/files/incoming is checksummed into the
# resource's log and moved to done.
#
# Copy config/drivers/directory-watcher to /opt/quorate/drivers on every host, and add Custom to the Cluster's allowedResourceTypes.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: intake, namespace: demo}
spec:
  clusterName: demo
  preferredOwners: [node-c, node-b]
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: intake-disk, namespace: demo}
spec:
  groupName: intake
  type: LoopbackDisk
  loopbackDisk: {file: /array/disk-6.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/intake}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: intake-watcher, namespace: demo}
spec:
  groupName: intake
  type: Custom
  dependsOn: [{name: intake-disk}]
  custom:
    driver: directory-watcher
    parameters:
    - {name: directory, value: /srv/quorate/intake/files}
    - {name: command, value: /usr/bin/sha256sum}
