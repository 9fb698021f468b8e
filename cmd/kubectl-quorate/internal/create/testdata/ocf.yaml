apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata:
  name: trial
  namespace: demo
spec:
  clusterName: demo
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: trial-ip
  namespace: demo
spec:
  groupName: trial
  ipAddress:
    address: 10.77.2.156/24
    network: lan
  type: IPAddress
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata:
  name: trial-ocf
  namespace: demo
spec:
  dependsOn:
  - name: trial-ip
  groupName: trial
  ocf:
    agent: Dummy
    parameters:
    - name: state
      value: /run/trial
    provider: heartbeat
  type: OCF
