package services

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

var sample = e2etest.Sample("management-server") + "/"

// startCluster boots two hosts with the sample's Cluster, its Nodes and the QuorumConfig of a variant, but without groups.
func startCluster(t *testing.T, name, variant string) *e2etest.Test {
	t.Helper()
	return e2etest.Up(t, e2etest.Suite{
		Options: lab.Options{Name: name, Hosts: 2, Systemd: true}, Timeout: time.Hour,
		SampleFiles: []string{sample + "common/00-cluster.yaml", sample + "common/10-nodes.yaml", sample + variant + "/quorum.yaml"},
	}).Begin(t)
}

// copyTo copies the files of a directory to a directory on a host.
func copyTo(c *e2etest.Test, host, from, to string) {
	c.Helper()
	entries, err := os.ReadDir(from)
	c.Must(err)
	for _, entry := range entries {
		in := strings.NewReader(c.ReadFile(filepath.Join(from, entry.Name())))
		c.Must(c.ExecStreams(c.Ctx, lab.Streams{In: in}, host, "sh", "-ec", `mkdir -p "$1"; cat >"$1/$2"`, "sh", to, entry.Name()))
	}
}

// awaitNothingLeft waits until a host has no file, unit or process that useNetworkName created.
func awaitNothingLeft(c *e2etest.Test, host string) {
	c.Helper()
	c.Host(host).Eventually(`left=$(find /run/systemd/system -name 'quorate-name-*' -o -name zz-quorate.conf
systemctl list-units --all --no-legend 'quorate-name-*'; pgrep -af '/[s]et-name|/[r]un-named' || true)
echo "$left"; test -z "$left"`)
}

func checkHostName(c *e2etest.Test, host string) {
	c.Helper()
	if got := c.Host(host).Run(`uname -n; grep -cw -e manager -e named /etc/hosts || true`); got != host+"\n0" {
		c.Errorf("the name of %s and the number of network names in its /etc/hosts are %q", host, got)
	}
}
