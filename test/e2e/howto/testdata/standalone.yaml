# The cluster stays as quorate init has made it.
apiVersion: v1
kind: Namespace
metadata: {name: demo}
