# kubeadm with containerd. These are the defaults.
agent:
  containerdSocket: /run/containerd/containerd.sock
  registryConfigDir: /etc/containerd/certs.d
