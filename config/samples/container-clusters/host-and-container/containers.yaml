# For the outer cluster: the container that is the node forum-1. It gets the same two disks as the host forum-2, under the same paths.
# Put its agent's kubeconfig in /srv/quorate/nodes/forum-1/etc.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: forum-1, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: forum-1, namespace: demo}
spec:
  groupName: forum-1
  type: Container
  possibleOwners: [node-a]
  restart: {policy: RestartNoFailover, threshold: 10, period: 1m}
  retryPeriodOnFailure: 1m
  container:
    image: quorate.test/cluster-node:1
    pullPolicy: Never
    command: [quorate-agent, run, --cluster, forum, --node, forum-1, --kubeconfig, /etc/quorate/kubeconfig]
    clusterSupport: true
    sharedDisks: [{device: /array/disk-3.img}, {device: /array/disk-4.img}]
    network: Bridged
    address: 10.77.2.191/24
    mounts:
    - {hostPath: /srv/quorate/nodes, subPath: forum-1/state, path: /var/lib/quorate}
    - {hostPath: /srv/quorate/nodes, subPath: forum-1/etc, path: /etc/quorate, readOnly: true}
    stop: {timeout: 2m} # time for the inner groups to move
