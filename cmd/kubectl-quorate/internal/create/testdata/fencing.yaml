apiVersion: quorate.io/v1alpha1
kind: Node
metadata:
  name: node-a
spec:
  addresses:
  - address: 10.77.1.11
    network: hb
  - address: 10.77.2.11
    network: lan
  availability: Available
  clusterName: demo
  failbackOnResume: Policy
  fencing:
  - driver: fence_ipmilan
    level: 1
    parameters:
    - name: ip
      value: 10.77.3.111
    secretRef:
      name: bmc
      namespace: quorate-system
  fencingPolicy: WhenNeeded
  powerAfterFencing: "On"
  role: Active
  votes: 1
