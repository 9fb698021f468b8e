# For the outer cluster: the two nodes of the cluster blog, one on each host. Each gets a data disk and a witness disk of the lab's
# array; on real hosts, name LUNs as /dev/disk/by-id/wwn-... Put each agent's kubeconfig in /srv/quorate/nodes/NAME/etc.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: blog-1, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: blog-1, namespace: demo}
spec:
  groupName: blog-1
  type: Container
  possibleOwners: [node-a]
  restart: {policy: RestartNoFailover, threshold: 10, period: 1m}
  retryPeriodOnFailure: 1m
  container:
    image: quorate.test/cluster-node:1
    pullPolicy: Never
    command: [quorate-agent, run, --cluster, blog, --node, blog-1, --kubeconfig, /etc/quorate/kubeconfig]
    clusterSupport: true
    sharedDisks: [{device: /array/disk-1.img}, {device: /array/disk-2.img}]
    network: Bridged
    address: 10.77.2.181/24
    mounts:
    - {hostPath: /srv/quorate/nodes, subPath: blog-1/state, path: /var/lib/quorate}
    - {hostPath: /srv/quorate/nodes, subPath: blog-1/etc, path: /etc/quorate, readOnly: true}
    stop: {timeout: 2m} # time for the inner groups to move
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: blog-2, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: blog-2, namespace: demo}
spec:
  groupName: blog-2
  type: Container
  possibleOwners: [node-b]
  restart: {policy: RestartNoFailover, threshold: 10, period: 1m}
  retryPeriodOnFailure: 1m
  container:
    image: quorate.test/cluster-node:1
    pullPolicy: Never
    command: [quorate-agent, run, --cluster, blog, --node, blog-2, --kubeconfig, /etc/quorate/kubeconfig]
    clusterSupport: true
    sharedDisks: [{device: /array/disk-1.img}, {device: /array/disk-2.img}]
    network: Bridged
    address: 10.77.2.182/24
    mounts:
    - {hostPath: /srv/quorate/nodes, subPath: blog-2/state, path: /var/lib/quorate}
    - {hostPath: /srv/quorate/nodes, subPath: blog-2/etc, path: /etc/quorate, readOnly: true}
    stop: {timeout: 2m} # time for the inner groups to move
