# PostgreSQL on a two-node cluster with a disk witness. Fields that are not set use their defaults.
apiVersion: quorate.io/v1alpha1
kind: Cluster
metadata: {name: prod}
spec:
  autonomy: Enabled # the hosts fail groups over when the control plane cannot
  networks:
  - {name: heartbeat, role: Internal, cidrs: [10.10.1.0/24]}
  - {name: lan, role: InternalAndClient, cidrs: [192.168.7.0/24]}
  heartbeat:
    interval: 250ms
    threshold: 4
    keySecretRef: {namespace: quorate-system, name: prod-heartbeat-key}
  selfFence: {timeout: 1s, watchdogDevice: /dev/watchdog0}
  access: {network: lan, address: 192.168.7.10/24, networkName: prod}
  allowedResourceTypes:
  - name: databases
    namespaces: [db]
    types: [PhysicalDisk, IPAddress, NetworkName, Container]
    mountRoots: [/srv/quorate]
    devices: ["/dev/disk/by-id/wwn-*"]
    mountOptions: [noatime]
    requiredMountOptions: [nosuid, nodev]
    exclusivePaths: true
    addressRanges: [192.168.7.48/30]
    containerNetworks: [Host] # the database listens on the group's virtual IP
    requiredDropCapabilities: [NET_RAW]
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-a}
spec:
  clusterName: prod
  hostName: host-a
  role: Active
  faultDomain: rack-1
  capacity: {cpu: "16", memory: 64Gi}
  addresses:
  - {network: heartbeat, address: 10.10.1.1}
  - {network: lan, address: 192.168.7.1}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec:
  clusterName: prod
  hostName: host-b
  role: Active
  faultDomain: rack-2
  capacity: {cpu: "16", memory: 64Gi}
  addresses:
  - {network: heartbeat, address: 10.10.1.2}
  - {network: lan, address: 192.168.7.2}
---
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: prod}
spec:
  clusterName: prod
  mode: NodeAndDiskMajority
  witness:
    disk: {device: /dev/disk/by-id/wwn-0x6001405aa}
---
apiVersion: v1
kind: Namespace
metadata: {name: db}
---
# Create the Secrets pg (with the key password) and tsig yourself. This allows agents to read those two only.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: quorate-secrets, namespace: db}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [pg, tsig], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: quorate-secrets, namespace: db}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: quorate-secrets}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
- {kind: ServiceAccount, name: quorate-agent, namespace: quorate-system}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: orders, namespace: db}
spec:
  clusterName: prod
  description: Orders database
  preferredOwners: [node-a, node-b]
  priority: 3000
  failback:
    policy: Window
    delay: 5m
    window: {start: "22:00", end: "04:00", timeZone: Europe/Berlin}
  requests: {cpu: "4", memory: 16Gi}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-disk, namespace: db}
spec:
  groupName: orders
  type: PhysicalDisk
  physicalDisk: {device: /dev/disk/by-id/wwn-0x6001405bb, fsType: xfs, mountPath: /srv/quorate/orders, options: [nosuid, nodev]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-ip, namespace: db}
spec:
  groupName: orders
  type: IPAddress
  ipAddress: {network: lan, address: 192.168.7.50/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-name, namespace: db}
spec:
  groupName: orders
  type: NetworkName
  dependsOn: [{name: orders-ip}]
  networkName:
    name: orders
    dns: {server: 192.168.7.53, zone: example.org, ttl: 30s, tsigSecretRef: {name: tsig}}
    service: {ports: [{name: postgres, port: 5432}]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: orders-postgres, namespace: db}
spec:
  groupName: orders
  type: Container
  dependsOn: [{name: orders-disk}, {name: orders-name}]
  container:
    image: registry.local/postgres:17
    network: Host
    dropCapabilities: [NET_RAW]
    useNetworkName: true
    mounts: [{disk: orders-disk, subPath: pg, path: /var/lib/postgresql/data}]
    env: [{name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: pg, key: password}}}]
    stop: {signal: SIGINT, timeout: 60s}
    isAlive: {exec: {command: [pg_isready]}}
