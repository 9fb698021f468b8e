package postgres

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/resourcetype/container"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/e2e/internal/ledger"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	// imageInSample comes from a registry, which the lab does not reach.
	imageInSample = "docker.io/library/postgres:17"
	// image has the server that is installed on this machine.
	image = "quorate.test/postgres:1"
)

// imageFile is the image in a file.
func imageFile(c *e2etest.Test) string {
	c.Helper()
	made, err := containertest.PostgreSQL(c.Ctx, image, ledger.Programs(c))
	c.Must(err)
	return beside.SaveImage(c.T, made)
}

// equip gives a host that was started what it needs beside Debian's packages: for a container, containerd and the image.
func (v variant) equip(c *e2etest.Test, host string) {
	c.Helper()
	if !v.boxed {
		return
	}
	beside.RunContainerd(c.T, c.Ctx, c.Lab, host)
	beside.ImportImage(c.T, c.Ctx, c.Lab, host, v.imageFile)
}

// container is the id of the server's container.
func (v variant) container(c *e2etest.Test, host string) string {
	c.Helper()
	id := c.Host(host).Exec("ctr", "-n", container.Namespace, "containers", "ls", "-q",
		fmt.Sprintf("labels.%q==%s-postgres", "quorate.io/resource", v.group))
	if id == "" || strings.Contains(id, "\n") {
		c.Fatalf("the containers of %s on %s are %q", v.group, host, id)
	}
	return id
}
