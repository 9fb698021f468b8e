# A web server that is a systemd service of the hosts, with an address of its own. On both hosts: apt-get install nginx, then
# systemctl disable --now nginx. The Cluster must allow the types:
#   allowedResourceTypes: [{name: web, namespaces: [web], types: [GenericService, IPAddress]}]
apiVersion: v1
kind: Namespace
metadata: {name: web}
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: front, namespace: web}
spec:
  clusterName: prod
  description: The web server
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-ip, namespace: web}
spec:
  groupName: front
  type: IPAddress
  ipAddress: {network: lan, address: 192.168.7.70/24}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: front-nginx, namespace: web}
spec:
  groupName: front
  type: GenericService
  dependsOn: [{name: front-ip}]
  health:
    looksAlive: {http: {host: 192.168.7.70, port: 80, path: /}}
  genericService: {unit: nginx.service}
