# The inner cluster wiki, with a web page that counts its visits on a loopback file. A local file cannot be a witness, so the
# witness is a Lease, set up as in lease-witness.yaml.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: wiki}
spec:
  networks:
  - {name: lan, role: InternalAndClient, cidrs: [10.77.2.0/24]}
  heartbeat:
    keySecretRef: {namespace: quorate-system, name: wiki-heartbeat-key}
  allowedResourceTypes:
  - name: web
    namespaces: [demo]
    types: [LoopbackDisk, IPAddress, GenericApplication]
    mountRoots: [/srv/quorate]
    devices: [/srv/quorate/shared-wiki/data.img]
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: wiki}
spec:
  clusterName: wiki
  mode: NodeAndLeaseMajority
  witness:
    lease:
      kubeconfigSecretRef: {namespace: quorate-system, name: demo-witness}
      namespace: quorate-witness
      name: wiki
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: wiki-1}
spec:
  clusterName: wiki
  addresses: [{network: lan, address: 10.77.2.171}]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: wiki-2}
spec:
  clusterName: wiki
  addresses: [{network: lan, address: 10.77.2.172}]
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: wiki, namespace: demo}
spec: {clusterName: wiki}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiki-disk, namespace: demo}
spec:
  groupName: wiki
  type: LoopbackDisk
  loopbackDisk: {file: /srv/quorate/shared-wiki/data.img, size: 64Mi, mountPath: /srv/quorate/wiki}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiki-ip, namespace: demo}
spec:
  groupName: wiki
  type: IPAddress
  ipAddress: {network: lan, address: 10.77.2.170/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiki-web, namespace: demo}
spec:
  groupName: wiki
  type: GenericApplication
  dependsOn: [{name: wiki-disk}, {name: wiki-ip}]
  genericApplication:
    command: [/bin/quorate-visits, --listen, "10.77.2.170:80", --file, /srv/quorate/wiki/visits]
    health:
      isAlive:
        http: {host: 10.77.2.170, port: 80, path: /healthz}
