apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: charted}
spec: {clusterName: quorate}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: charted-ip}
spec:
  groupName: charted
  type: IPAddress
  ipAddress: {network: "{{ .Values.network }}", address: "{{ .Values.address }}/24"}
