package container

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// runtimePath is a control group as a container runtime is told of it: below the mount point.
func runtimePath(path string) string {
	for _, mount := range []string{cgroup.Hierarchies + "/unified", cgroup.Hierarchies} {
		if below, found := strings.CutPrefix(path, mount+"/"); found {
			return "/" + below
		}
	}
	// It is mounted elsewhere; the container is moved there from this one.
	return filepath.Join("/quorate", filepath.Base(path))
}

// limitsOf are the spec's limits, with the host's share of processes where it names none. A limit that this host cannot keep is an error.
func limitsOf(p *v1alpha1.Container) (cgroup.Limits, error) {
	l := resourcetype.Limits(p.Limits)
	if err := l.Check(); err != nil {
		return l, fmt.Errorf("container.limits: %w", err)
	}
	return l.WithShare()
}

// enclose makes sure that a process which waits for its start is in the control group: from then on whoever kills that group needs
// nobody's help. With version 2 alone the runtime has put it there; beside version 1 it uses that.
func enclose(cg *cgroup.Cgroup, pid int) error {
	in, err := cg.Has(pid)
	if err != nil || in {
		return err
	}
	if err := cg.Create(); err != nil {
		return err
	}
	if err := cg.Add(pid); err != nil {
		return err
	}
	if in, err = cg.Has(pid); err == nil && !in {
		err = fmt.Errorf("process %d cannot be moved into the cgroup %s", pid, cg.Path())
	}
	return err
}
