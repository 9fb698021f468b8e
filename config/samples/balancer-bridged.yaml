# Bridged containers as the members of a balancer. Each has an address of its own, and sees its clients' addresses.
# http://10.77.2.134/ shows which container answered, and to whom. Apply it to the demo cluster.
#
# Every host needs containerd, runc, and a bridge on the network lan with net.ipv4.conf.BRIDGE.forwarding=1.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: farm, namespace: demo}
spec: {clusterName: demo, description: Bridged web servers under one address, mode: LoadBalanced}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: farm-web, namespace: demo}
spec:
  groupName: farm
  type: Container
  possibleOwners: [node-a, node-b, node-c]
  container:
    image: docker.io/library/busybox:1.37
    network: Bridged
    nodeAddresses:
    - {node: node-a, address: 10.77.2.141/24}
    - {node: node-b, address: 10.77.2.142/24}
    - {node: node-c, address: 10.77.2.143/24}
    command:
    - /bin/sh
    - -c
    - |
      busybox mkdir -p /www/cgi-bin
      printf '#!/bin/sh\necho; echo "%s for $REMOTE_ADDR"\n' "$QUORATE_NODE" >/www/cgi-bin/index.cgi
      busybox chmod +x /www/cgi-bin/index.cgi
      trap exit TERM
      busybox httpd -f -p 80 -h /www &
      wait
    isAlive: {tcp: {port: 80}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: farm-share, namespace: demo}
spec:
  groupName: farm
  type: NetworkLoadBalancer
  dependsOn: [{name: farm-web}]
  networkLoadBalancer:
    network: lan
    clusterIP: 10.77.2.134/24
    containers: [farm-web]
    portRules: [{name: web, startPort: 80, protocol: TCP, affinity: None}]
