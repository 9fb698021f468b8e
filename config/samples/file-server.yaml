# An active/active file server: two groups, each with its own disk, address, name and users, an SMB share and an NFS share.
# sales runs on node-b and design on node-c. If either host fails, both groups run on the other one, and they part again when
# it returns. Every host needs the Debian packages samba, samba-vfs-modules, nfs-ganesha and
# nfs-ganesha-vfs, with their own services disabled.
#
# Change the passwords, then apply the file to the demo cluster with `kubectl apply -f config/samples/file-server.yaml`.
#   smbclient //10.77.2.181/documents -U seller
#   mount -t nfs4 10.77.2.182:/data /mnt
# Give the NFS directories to their users with chown on the host that runs the group; root on a client is squashed.
apiVersion: v1
kind: Secret
metadata: {name: sales-users, namespace: demo}
stringData: {seller: change-me-1}
---
apiVersion: v1
kind: Secret
metadata: {name: design-users, namespace: demo}
stringData: {designer: change-me-2}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: quorate-share-users, namespace: demo}
rules:
- apiGroups: [""]
  resources: [secrets]
  resourceNames: [sales-users, design-users]
  verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: quorate-share-users, namespace: demo}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate-share-users}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
- {kind: ServiceAccount, name: quorate-agent, namespace: quorate-system}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: sales, namespace: demo}
spec:
  clusterName: demo
  description: File server of the sales department
  preferredOwners: [node-b, node-c]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: sales-disk, namespace: demo}
spec:
  groupName: sales
  type: LoopbackDisk
  possibleOwners: [node-b, node-c]
  loopbackDisk: {file: /array/disk-4.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/sales}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: sales-ip, namespace: demo}
spec:
  groupName: sales
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.181/24, tickleACKs: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: sales-name, namespace: demo}
spec:
  groupName: sales
  type: NetworkName
  dependsOn: [{name: sales-ip}]
  networkName: {name: sales}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: sales-documents, namespace: demo}
spec:
  groupName: sales
  type: FileShare
  dependsOn: [{name: sales-disk}, {name: sales-name}]
  fileShare:
    protocol: SMB
    path: /srv/quorate/sales/documents
    shareName: documents
    smb: {usersSecretRef: {name: sales-users}, comment: Documents of sales}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: sales-data, namespace: demo}
spec:
  groupName: sales
  type: FileShare
  dependsOn: [{name: sales-disk}, {name: sales-name}]
  fileShare:
    protocol: NFS
    path: /srv/quorate/sales/data
    shareName: data
    clients: [{client: 10.77.2.0/24}]
    nfs: {leaseSeconds: 10} # after a failover, clients wait at most this long for others to reclaim their locks
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: design, namespace: demo}
spec:
  clusterName: demo
  description: File server of the design department
  preferredOwners: [node-c, node-b]
  failback: {policy: Immediate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: design-disk, namespace: demo}
spec:
  groupName: design
  type: LoopbackDisk
  possibleOwners: [node-b, node-c]
  loopbackDisk: {file: /array/disk-5.img, size: 64Mi, fsType: ext4, mountPath: /srv/quorate/design}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: design-ip, namespace: demo}
spec:
  groupName: design
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.182/24, tickleACKs: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: design-name, namespace: demo}
spec:
  groupName: design
  type: NetworkName
  dependsOn: [{name: design-ip}]
  networkName: {name: design}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: design-documents, namespace: demo}
spec:
  groupName: design
  type: FileShare
  dependsOn: [{name: design-disk}, {name: design-name}]
  fileShare:
    protocol: SMB
    path: /srv/quorate/design/documents
    shareName: documents
    smb: {usersSecretRef: {name: design-users}, comment: Documents of design}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: design-data, namespace: demo}
spec:
  groupName: design
  type: FileShare
  dependsOn: [{name: design-disk}, {name: design-name}]
  fileShare:
    protocol: NFS
    path: /srv/quorate/design/data
    shareName: data
    clients: [{client: 10.77.2.0/24}]
    nfs: {leaseSeconds: 10} # after a failover, clients wait at most this long for others to reclaim their locks
