# Other users of the Kubernetes nodes: a web server behind a Service and a host port, which also mounts the host's root
# as monitoring agents do.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: neighbour, namespace: default}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: neighbour}
  template:
    metadata:
      labels: {app.kubernetes.io/name: neighbour}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: quorate.test/pause:1
        command: [/bin/sh, -c, "trap exit TERM; /bin/busybox httpd -f -p 80 -h /host/usr/lib & wait"]
        ports: [{containerPort: 80, hostPort: 10080}]
        volumeMounts: [{name: host, mountPath: /host, readOnly: true, mountPropagation: HostToContainer}]
      volumes: [{name: host, hostPath: {path: /}}]
---
apiVersion: v1
kind: Service
metadata: {name: neighbour, namespace: default}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: neighbour}
  ports: [{port: 80, nodePort: 30080}]
