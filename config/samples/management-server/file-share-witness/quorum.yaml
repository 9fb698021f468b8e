# A directory on a file server outside the cluster breaks the tie between the two hosts. Mount it at this path on both hosts,
# as docs/how-to/witness.md describes.
apiVersion: quorate.io/v1alpha1
kind: QuorumConfig
metadata: {name: demo}
spec:
  clusterName: demo
  mode: NodeAndFileShareMajority
  witness:
    fileShare: {path: /srv/quorate-witness}
