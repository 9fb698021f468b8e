apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: nginx, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a], failover: {threshold: 1}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: nginx-ip, namespace: demo}
spec: {groupName: nginx, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.181/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: nginx, namespace: demo}
spec:
  groupName: nginx
  type: GenericService
  dependsOn: [{name: nginx-ip}]
  looksAliveInterval: 500ms # often enough to meet every restart
  health:
    looksAlive: {http: {host: 10.77.2.181, port: 80, path: /}}
  genericService: {unit: nginx.service}
