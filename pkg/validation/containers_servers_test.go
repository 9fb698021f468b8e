package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// wantFinding requires a finding with the text or, if the text is empty, that there is none.
func wantFinding(t *testing.T, o *snapshot.Objects, want string) {
	t.Helper()
	var all string
	for _, f := range Check(o).All() {
		all += f.Field + ": " + f.Message + "\n"
	}
	if !strings.Contains(all, want) || want == "" && all != "" {
		t.Errorf("want %q, found:\n%s", want, all)
	}
}

func TestWholeServers(t *testing.T) {
	for want, spoil := range map[string]func(*v1alpha1.Container){
		"":                                      func(*v1alpha1.Container) {},
		"init: a container with clusterSupport": func(c *v1alpha1.Container) { c.ClusterSupport = true },
		"user: an init system runs as root":     func(c *v1alpha1.Container) { c.User = "1000" },
		"mounts[0].subPath: name the directory": func(c *v1alpha1.Container) { c.Mounts[0].SubPath = "" },
		"command: a container without an image": func(c *v1alpha1.Container) { c.Init = false },
		`has no Resource "other"`:               func(c *v1alpha1.Container) { c.Mounts[0].Disk = "other" },
		"mounts[0].hostPath: a root file system": func(c *v1alpha1.Container) {
			c.Mounts[0].Disk, c.Mounts[0].HostPath = "", "/srv/quorate/servers"
		},
		"imagePullSecrets: the container has no image": func(c *v1alpha1.Container) {
			c.ImagePullSecrets = []v1alpha1.LocalSecretReference{{Name: "registry"}}
		},
	} {
		o := good()
		o.Cluster.Spec.AllowedResourceTypes[0].ContainerClusterSupport = true
		server := app("server", "shop")
		server.Spec.Type, server.Spec.GenericApplication = v1alpha1.TypeContainer, nil
		server.Spec.DependsOn = []v1alpha1.Dependency{{Name: "shop-disk"}}
		server.Spec.Container = &v1alpha1.Container{
			Init: true, Mounts: []v1alpha1.ContainerMount{{Disk: "shop-disk", SubPath: "rootfs", Path: "/"}},
		}
		spoil(server.Spec.Container)
		o.Resources = append(o.Resources, server)
		wantFinding(t, o, want)
	}
}
