package awareservice

import (
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const (
	sample = "management-server/"
	host   = "node-b"
)

func TestNamedServiceUsesItsSocket(t *testing.T) {
	c := e2etest.Up(t, e2etest.Suite{
		Options:     lab.Options{Name: "aware-unit", Hosts: 2, Systemd: true},
		SampleFiles: []string{sample + "common/00-cluster.yaml", sample + "common/10-nodes.yaml", sample + "quorum-disk/quorum.yaml"},
	}).Begin(t)
	group := c.ReadFile("testdata/group.yaml")
	awaitReport := func(word string) {
		t.Helper()
		c.AwaitMessage("unit", word+` virtual {"cluster":"demo","namespace":"demo","group":"aware","resource":"unit","owner":"node-b"`)
	}
	c.Host(host).Run(c.ReadFile("testdata/install.sh"))
	c.Apply(group)
	awaitReport("first")

	// The next agent's socket is visible in the unit's mount namespace.
	const mainPID = "systemctl show --value --property=MainPID aware"
	before := c.Host(host).Run(mainPID)
	c.Host(host).Run("systemctl restart quorate-agent; echo second >/var/lib/aware/word")
	awaitReport("second")
	if after := c.Host(host).Run(mainPID); after != before {
		t.Errorf("the unit's main process was %s, and is %s", before, after)
	}

	c.Delete(group)
	if got, want := c.Host(host).Run("cat /var/lib/aware/log; ls /run/quorate-apps"), "prepared as virtual\nstopped as virtual"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
