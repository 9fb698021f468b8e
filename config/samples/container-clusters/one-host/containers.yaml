# For the outer cluster: the two nodes of the cluster wiki, both on node-a. They share a local directory for loopback files.
# Create /srv/quorate/shared-wiki on that host, and put each agent's kubeconfig in /srv/quorate/nodes/NAME/etc.
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: wiki-1, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiki-1, namespace: demo}
spec:
  groupName: wiki-1
  type: Container
  possibleOwners: [node-a]
  restart: {policy: RestartNoFailover, threshold: 10, period: 1m}
  retryPeriodOnFailure: 1m
  container:
    image: quorate.test/cluster-node:1
    pullPolicy: Never
    command: [quorate-agent, run, --cluster, wiki, --node, wiki-1, --kubeconfig, /etc/quorate/kubeconfig]
    clusterSupport: true
    sharedDisks: [{directory: /srv/quorate/shared-wiki}]
    network: Bridged
    address: 10.77.2.171/24
    mounts:
    - {hostPath: /srv/quorate/nodes, subPath: wiki-1/state, path: /var/lib/quorate}
    - {hostPath: /srv/quorate/nodes, subPath: wiki-1/etc, path: /etc/quorate, readOnly: true}
    stop: {timeout: 2m} # time for the inner groups to move
---
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: wiki-2, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiki-2, namespace: demo}
spec:
  groupName: wiki-2
  type: Container
  possibleOwners: [node-a]
  restart: {policy: RestartNoFailover, threshold: 10, period: 1m}
  retryPeriodOnFailure: 1m
  container:
    image: quorate.test/cluster-node:1
    pullPolicy: Never
    command: [quorate-agent, run, --cluster, wiki, --node, wiki-2, --kubeconfig, /etc/quorate/kubeconfig]
    clusterSupport: true
    sharedDisks: [{directory: /srv/quorate/shared-wiki}]
    network: Bridged
    address: 10.77.2.172/24
    mounts:
    - {hostPath: /srv/quorate/nodes, subPath: wiki-2/state, path: /var/lib/quorate}
    - {hostPath: /srv/quorate/nodes, subPath: wiki-2/etc, path: /etc/quorate, readOnly: true}
    stop: {timeout: 2m} # time for the inner groups to move
