package validation

import (
	"fmt"

	"github.com/quorate/quorate/api/v1alpha1"
)

// serverFault returns the field that keeps a container from running its own init or root file system, and why.
func serverFault(c *v1alpha1.Container) (field, why string) {
	switch {
	case c.Init && c.ClusterSupport:
		return "spec.container.init", "a container with clusterSupport runs the agent as its first process: remove one of them"
	case c.Init && c.User != "":
		return "spec.container.user", "an init system runs as root: remove the field"
	}
	for i, m := range c.Mounts {
		if m.Path == "/" {
			return rootFault(c, i)
		}
	}
	return "", ""
}

func rootFault(c *v1alpha1.Container, index int) (field, why string) {
	mount := fmt.Sprintf("spec.container.mounts[%d]", index)
	switch m := c.Mounts[index]; {
	case m.Disk == "":
		return mount + ".hostPath", "a root file system must move with the container: use a disk of the group"
	case m.SubPath == "":
		return mount + ".subPath", "name the directory with the root file system: the top of a disk has Quorate's records"
	case len(c.Command) == 0 && !c.Init:
		return "spec.container.command", "a container without an image has no default command: set command or init"
	case len(c.ImagePullSecrets) > 0:
		return "spec.container.imagePullSecrets", "the container has no image to pull: remove the field"
	}
	return "", ""
}
