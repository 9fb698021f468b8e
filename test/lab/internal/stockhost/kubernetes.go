package stockhost

import (
	"embed"
	"fmt"
	"io/fs"
	"strings"

	"github.com/quorate/quorate/test/lab/network"
)

// kubernetesFiles are copied to /etc.
//
//go:embed kubernetes
var kubernetesFiles embed.FS

// Kubernetes describes a host that is a Kubernetes node. The numbers are the last parts of hosts' addresses.
type Kubernetes struct {
	Name            string
	Number, Gateway int
	// Peers are the other nodes.
	Peers []int
}

// ConfigureKubernetes adds a kubelet, kube-proxy and a routed pod network to a configured root file system.
func ConfigureKubernetes(root string, k Kubernetes) error {
	routes := fmt.Sprintf("[Route]\nGateway=%s\n", network.ManagementAddress(k.Gateway))
	for _, peer := range k.Peers {
		routes += fmt.Sprintf("[Route]\nDestination=%s\nGateway=%s\n", network.PodRange(peer), network.ManagementAddress(peer))
	}
	files := map[string]string{
		"etc/systemd/network/50-mgmt0.network.d/pods.conf": routes,
		// As Debian's installer writes it. The kubelet then takes its address from the interface of the default route.
		"etc/hosts": "127.0.0.1 localhost\n::1 localhost\n127.0.1.1 " + k.Name + "\n",
	}
	err := fs.WalkDir(kubernetesFiles, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := kubernetesFiles.ReadFile(path)
		target := "etc" + strings.TrimPrefix(path, "kubernetes")
		files[target] = strings.ReplaceAll(string(content), "PODS", network.PodRange(k.Number))
		return err
	})
	if err != nil {
		return err
	}
	return writeFiles(root, files)
}
