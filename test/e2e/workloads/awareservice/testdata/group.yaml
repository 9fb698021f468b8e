apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: aware, namespace: demo}
spec: {clusterName: demo}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: aware-ip, namespace: demo}
spec: {groupName: aware, type: IPAddress, possibleOwners: [node-b], ipAddress: {network: lan, address: 10.77.2.109/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: aware-name, namespace: demo}
spec: {groupName: aware, type: NetworkName, dependsOn: [{name: aware-ip}], networkName: {name: virtual}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: unit, namespace: demo}
spec:
  groupName: aware
  type: GenericService
  dependsOn: [{name: aware-name}]
  clusterAware: {prepareTimeout: 2m}
  genericService: {unit: aware.service, useNetworkName: true}
