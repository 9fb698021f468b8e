# A shared disk breaks the tie between the two hosts. No group may use it.
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec:
  clusterName: demo
  mode: NodeAndDiskMajority
  witness:
    disk: {device: /array/witness.img}
