# RKE2 with its embedded containerd. Its supervisor has port 9345.
agent:
  containerdSocket: /run/k3s/containerd/containerd.sock
  registryConfigDir: /var/lib/rancher/rke2/agent/etc/containerd/certs.d
  metricsPort: 9347
