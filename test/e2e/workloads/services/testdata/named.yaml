apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: named, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: named-ip, namespace: demo}
spec: {groupName: named, type: IPAddress, possibleOwners: [node-b], ipAddress: {network: lan, address: 10.77.2.173/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: named-name, namespace: demo}
spec: {groupName: named, type: NetworkName, dependsOn: [{name: named-ip}], networkName: {name: named}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: hardened, namespace: demo}
spec:
  groupName: named
  type: GenericService
  dependsOn: [{name: named-name}]
  genericService: {unit: named-hardened.service, useNetworkName: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: forking, namespace: demo}
spec:
  groupName: named
  type: GenericService
  dependsOn: [{name: named-name}]
  genericService: {unit: named-forking.service, useNetworkName: true}
