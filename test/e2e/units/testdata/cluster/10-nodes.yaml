# The address of each node on each network. The lab assigns the same addresses to its hosts.
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-a}
spec:
  clusterName: demo
  addresses:
  - {network: hb, address: 10.77.1.11}
  - {network: lan, address: 10.77.2.11}
  - {network: lan, address: "fd77:2::11"}
  - {network: mgmt, address: 10.77.3.11}
---
apiVersion: quorate.io/v1alpha1
kind: Node
metadata: {name: node-b}
spec:
  clusterName: demo
  addresses:
  - {network: hb, address: 10.77.1.12}
  - {network: lan, address: 10.77.2.12}
  - {network: lan, address: "fd77:2::12"}
  - {network: mgmt, address: 10.77.3.12}
