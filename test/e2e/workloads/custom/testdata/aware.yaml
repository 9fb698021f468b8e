apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: aware, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: aware-ip, namespace: demo}
spec: {groupName: aware, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.109/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: aware-name, namespace: demo}
spec: {groupName: aware, type: NetworkName, dependsOn: [{name: aware-ip}], networkName: {name: aware}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: plain, namespace: demo}
spec:
  groupName: aware
  type: GenericApplication
  restart: {threshold: 100}
  clusterAware: {prepareTimeout: 2m, healthTimeout: 30s}
  genericApplication: {command: [/opt/quorate/aware.sh], user: "4711:4711"}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: named, namespace: demo}
spec:
  groupName: aware
  type: GenericApplication
  dependsOn: [{name: aware-name}]
  clusterAware: {prepareTimeout: 2m}
  genericApplication: {command: [/opt/quorate/aware.sh], user: "4711:4711", useNetworkName: true}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: unit, namespace: demo}
spec:
  groupName: aware
  type: GenericService
  clusterAware: {prepareTimeout: 2m}
  genericService: {unit: aware.service}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: box, namespace: demo}
spec:
  groupName: aware
  type: Container
  clusterAware: {prepareTimeout: 2m}
  container: {image: "quorate.test/aware:1", pullPolicy: Never, user: "4711:4711", command: [/bin/sh, /aware.sh], stop: {signal: SIGKILL}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: driven, namespace: demo}
spec:
  groupName: aware
  type: Custom
  clusterAware: {prepareTimeout: 2m}
  custom: {driver: aware}
