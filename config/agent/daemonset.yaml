# One agent per host that is labelled quorate.io/agent=true. It works on the host's own disks, addresses and processes with the host's own tools:
# the container is privileged and sees the host's processes, and its first process starts the agent in the host's namespaces
# (docs/design/agent-in-a-container.md). So nothing is mounted here. What the agent may do in the API is what its role and the admission policies leave.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: quorate-agent
  namespace: quorate-system
  labels: {app.kubernetes.io/name: quorate-agent, app.kubernetes.io/part-of: quorate}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: quorate-agent}
  minReadySeconds: 3
  updateStrategy:
    # One host at a time. The agent outlives its pod until the next one relieves it, so nothing stops and nobody looks away for long.
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 1}
  template:
    metadata:
      labels: {app.kubernetes.io/name: quorate-agent, app.kubernetes.io/part-of: quorate}
      # A change of these names replaces the pods, so that the first new agent checks them.
      annotations: {quorate.io/settings: "cluster demo key demo-heartbeat-key"}
    spec:
      serviceAccountName: quorate-agent
      priorityClassName: system-node-critical
      hostNetwork: true
      hostPID: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 10
      nodeSelector: {quorate.io/agent: "true"}
      tolerations:
      - {operator: Exists}
      containers:
      - name: agent
        image: quorate:dev
        command: [/usr/local/bin/quorate-on-host]
        args:
        - run
        - --node=$(NODE_NAME)
        - --cluster=$(CLUSTER_NAME)
        # Metrics are served to clients with a certificate, once the files are in this directory of the host (docs/reference/metrics.md).
        - --metrics-bind-address=:9345
        - --metrics-cert-dir=/etc/quorate/metrics
        ports:
        - {name: metrics, containerPort: 9345}
        env:
        - name: NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        - name: CLUSTER_NAME
          valueFrom: {configMapKeyRef: {name: quorate-agent, key: cluster}}
        # The pod is ready once its agent has shown that it works. The kubelet must never kill it for being late.
        startupProbe:
          exec: {command: [/usr/local/bin/quorate-on-host, ready]}
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 100000000
        terminationMessagePolicy: FallbackToLogsOnError
        resources:
          requests: {cpu: 20m, memory: 32Mi}
        securityContext: {privileged: true, runAsUser: 0}
