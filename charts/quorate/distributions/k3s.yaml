# k3s with its embedded containerd.
agent:
  containerdSocket: /run/k3s/containerd/containerd.sock
  registryConfigDir: /var/lib/rancher/k3s/agent/etc/containerd/certs.d
