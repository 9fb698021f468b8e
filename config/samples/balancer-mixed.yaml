# One address served by the hosts of the demo and by a container on each. http://10.77.2.133:8093/ shows which one answered.
# Apply it to the demo cluster with `kubectl apply -f config/samples/balancer-mixed.yaml`.
#
# Every host needs containerd, runc and busybox. The host's server and the container's listen on the same port.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: mixed, namespace: demo}
spec:
  clusterName: demo
  description: Hosts and containers under one address
  mode: LoadBalanced
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: mixed-host, namespace: demo}
spec:
  groupName: mixed
  type: GenericApplication
  genericApplication:
    mode: Daemon
    command:
    - /bin/sh
    - -ec
    - |
      mkdir -p /run/mixed
      echo "host $QUORATE_NODE" >/run/mixed/index.html
      exec busybox httpd -f -p 8093 -h /run/mixed
    health:
      isAlive: {http: {host: 127.0.0.1, port: 8093, path: /}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: mixed-container, namespace: demo}
spec:
  groupName: mixed
  type: Container
  restart: {policy: RestartNoFailover} # the host keeps serving without its container
  container:
    image: docker.io/library/busybox:1.37
    network: Private
    address: 172.30.0.21/24
    command:
    - /bin/sh
    - -ec
    - |
      mkdir -p /www
      echo "container on $QUORATE_NODE" >/www/index.html
      trap exit TERM
      busybox httpd -f -p 8093 -h /www &
      wait $!
    isAlive: {http: {port: 8093, path: /}}
---
# A host receives clients for as long as its balancer is online, so the balancer must depend on the host's server alone (the first
# entry). The second entry lets it run without the container.
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: mixed-share, namespace: demo}
spec:
  groupName: mixed
  type: NetworkLoadBalancer
  dependsOn: [{name: mixed-host}, {anyOf: [mixed-container, mixed-host]}]
  networkLoadBalancer:
    network: lan
    clusterIP: 10.77.2.133/24
    containers: [mixed-container]
    alsoHost: true
    portRules: [{name: web, startPort: 8093, protocol: TCP, affinity: None}]
