package controlplane

import (
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/test/lab/host"
	"github.com/quorate/quorate/test/lab/network"
	"github.com/quorate/quorate/test/lab/pki"
)

// Names of the processes that make pods of Deployments and DaemonSets and give each a node.
const (
	controllerManager = "kube-controller-manager"
	scheduler         = "kube-scheduler"
)

// Kubelet is the name of its binary and of its process on a host.
const Kubelet = "kubelet"

// PodPort is the port of the Service "kubernetes", through which pods find the API server.
const PodPort = "443"

// RunPods adds what a cluster with kubelets needs beside etcd and the API server.
func (c *ControlPlane) RunPods(authority *pki.Authority) error {
	for _, name := range []string{controllerManager, scheduler, Kubelet} {
		path, err := filepath.EvalSymlinks(filepath.Join(c.assetDir, name))
		if err != nil {
			return fmt.Errorf("control plane: %w: build it with make lab HOSTS=kubelet", err)
		}
		c.binaries[name] = path
	}
	for _, name := range []string{controllerManager, scheduler} {
		if err := authority.WriteKubeconfig(filepath.Join(c.keyDir(), name), c.URLs(""), pki.Identity{User: "system:" + name}); err != nil {
			return err
		}
	}
	c.pods = true
	return nil
}

// KubeletBind shows a host the kubelet.
func (c *ControlPlane) KubeletBind() host.Bind {
	return host.Bind{Source: c.binaries[Kubelet], Target: KubeletPath, ReadOnly: true}
}

// KubeletPath is where hosts find the kubelet.
const KubeletPath = assets + "/" + Kubelet

// podFlags are those of an API server whose clients are kubelets and pods. Its host has no kube-proxy, so it calls webhooks' pods itself.
func podFlags() []string {
	return []string{
		"--authorization-mode=Node", // one more
		"--endpoint-reconciler-type=lease",
		"--enable-admission-plugins=NodeRestriction", "--enable-aggregator-routing=true", "--kubelet-preferred-address-types=InternalIP",
	}
}

// podProcesses run beside the API server. They are started at boot or once it is ready, and again whenever they end.
func podProcesses(atBoot bool) []host.Process {
	common := func(name string) []string {
		return []string{
			assets + "/" + name, "--kubeconfig=" + key(name),
			"--bind-address=127.0.0.1", "--leader-elect=false", "--cert-dir=/run/" + name, "--v=1",
		}
	}
	return []host.Process{
		{Name: controllerManager, AutoStart: atBoot, Restart: true, Args: append(common(controllerManager),
			"--use-service-account-credentials=true", "--service-account-private-key-file="+key("sa.key"), "--root-ca-file="+key("ca.crt"),
			"--service-cluster-ip-range="+network.ServiceRange, "--allocate-node-cidrs=false",
			"--flex-volume-plugin-dir=/run/volume-plugins")},
		{Name: scheduler, AutoStart: atBoot, Restart: true, Args: common(scheduler)},
	}
}
