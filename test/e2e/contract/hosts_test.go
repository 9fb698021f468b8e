package contract

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/agentguests"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/machineguest"
	"github.com/quorate/quorate/test/lab"
)

const image = "quorate.test/box:1"

// bed is a cluster of two nodes: stock Debian hosts, or emulated guests.
type bed struct {
	*e2etest.Suite
	emulated bool
	// libvirt is set if the hosts have libvirt instead of the other servers.
	libvirt bool
	// restartAgent returns when the next agent answers.
	restartAgent func(c *cell, node string)
	// intervals is the part of a spec that sets the intervals of health checks.
	intervals string
	// pause separates two polls. settle is how long the cluster may take to react to a change, or to start a resource.
	pause, settle time.Duration

	cells, disks atomic.Int32
	// starting is held by the check whose turn it is to start.
	starting sync.Mutex
}

func (b *bed) runs(f *fixture) bool { return f.inGuest == b.emulated && f.libvirt == b.libvirt }

// stagger separates the starts of checks, because starting all at once would overload a small machine.
func (b *bed) stagger() {
	b.starting.Lock()
	time.AfterFunc(b.pause, b.starting.Unlock)
}

func (b *bed) shortTimeout() string { return "pendingTimeout: " + (2 * b.settle).String() }

// watch starts the test of a rule, with the live audit if possible.
func (b *bed) watch(t *testing.T, r rule) *e2etest.Test {
	t.Helper()
	switch {
	case b.emulated:
		return b.BeginUnaudited(t, "the audit cannot enter the guests")
	case r.unaudited != "":
		return b.BeginUnaudited(t, r.unaudited)
	}
	return b.Begin(t)
}

// exec runs a script on a node or the client.
func (b *bed) exec(c *e2etest.Test, host, script string) (string, error) {
	if b.emulated && host != lab.Client {
		return agentguests.Exec(c, host, script)
	}
	return c.Host(host).Try(script)
}

// clusterFile returns a file with the cluster, and nodes whose addresses end in a and b.
func clusterFile(t *testing.T, a, b, heartbeatInterval string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "cluster.yaml")
	text := strings.NewReplacer("$A", a, "$B", b, "$INTERVAL", heartbeatInterval).Replace(read(t, "testdata/cluster.yaml"))
	beside.Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// install copies the scripts to the nodes and the client, and runs the fixtures' installations.
func (b *bed) install(c *e2etest.Test, onNodes, onClient string) {
	c.Helper()
	script := "install -d -m 777 /srv/contract /srv/contract/www; cd /srv/contract; echo served >www/index.html\n"
	for _, file := range []string{"lib.sh", "driver"} {
		script += "cat >" + file + " <<'END-OF-FILE'\n" + read(c.T, "testdata/"+file) + "END-OF-FILE\n"
	}
	script += ". ./lib.sh\n"
	for _, f := range fixtures {
		if b.runs(f) {
			onNodes += "\n" + f.install
		}
	}
	for host, own := range map[string]string{home: onNodes, standby: onNodes, lab.Client: onClient} {
		if out, err := b.exec(c, host, script+own); err != nil {
			c.Fatalf("preparing %s: %v: %s", host, err, out)
		}
	}
}

const (
	nodeNetworks = `ip -o -4 addr show lan0 | sed -nE 's|.* 10\.77\.2\.([0-9]+)/24 .*|\1|p' | head -n 1 >octet
ip addr add 10.77.4.$(cat octet)/24 dev lan0
ip addr add 10.77.5.$(cat octet)/24 dev lan0
[ "$(hostname)" = node-a ] || ip addr add 10.77.6.$(cat octet)/24 dev lan0`

	clientServices = `ip addr add 10.77.4.250/24 dev lan0
ip addr add 10.77.5.250/24 dev lan0
printf '$TTL 30\n@ SOA ns root 1 60 60 60 1\n@ NS ns\nns A 10.77.2.250\n' >example.org
cat >named.conf <<END
options { directory "$STATE"; pid-file none; session-keyfile none; recursion no; dnssec-validation no; listen-on { 10.77.2.250; }; };
controls { };
zone example.org { type primary; file "example.org"; allow-update { 10.77.2.0/24; }; };
END
setsid named -g -n 1 -c $STATE/named.conf >/var/log/named.log 2>&1 &`
)

// startHosts starts a bed whose hosts boot a root file system of bin. It returns a test in which to prepare them.
func startHosts(t *testing.T, root string) (*bed, *e2etest.Test) {
	t.Helper()
	b := &bed{
		restartAgent: func(c *cell, node string) {
			c.Agents().Restart(node)
			c.on(node, "until quorate-agent status; do sleep 0.5; done")
		},
		intervals: "{looksAliveInterval: 2s, isAliveInterval: 4s}",
		pause:     2 * time.Second,
		settle:    10 * time.Second,
	}
	b.Suite = e2etest.Up(t, e2etest.Suite{
		Options: lab.Options{
			Name: "contract", Hosts: 2, Disks: 72, DiskSize: 16 << 20,
			Systemd: true, HostRoot: filepath.Join(os.Getenv("QUORATE_BIN"), root),
		},
		Samples:  clusterFile(t, "11", "12", "1s"),
		Timeout:  25 * time.Minute,
		Patience: 2 * time.Minute,
	})
	c := b.BeginUnaudited(t, "each rule has its own audit")
	b.Cluster = c.Admin()
	return b, c
}

// share gives the nodes a file in /var/log, which is how a host sees the directory of its logs.
func (b *bed) share(c *e2etest.Test, name string, content []byte) {
	c.Helper()
	for _, node := range nodes {
		c.Must(os.WriteFile(filepath.Join(filepath.Dir(b.LogFile(node, "agent")), name), content, 0o600))
	}
}

// TestHosts runs the table for the types that a stock Debian host of the lab can run.
func TestHosts(t *testing.T) {
	e2etest.Long(t)
	need.Test(t, need.Programs("named", "busybox", "psql", "smbclient", "nfs-ls"))
	b, c := startHosts(t, "stock-host-servers")
	c.Apply(read(t, "testdata/users.yaml"))
	b.share(c, "image.tar", []byte(read(t, beside.SaveImage(t, containertest.Box(image)))))
	b.install(c, nodeNetworks, clientServices)
	b.runTable(t)
}

// TestMachines runs the table for the types that need libvirt.
func TestMachines(t *testing.T) {
	e2etest.Long(t)
	need.Test(t, need.Built("stock-host-machines", "stock-host-machines"), need.Programs("as", "ld"))
	b, c := startHosts(t, "stock-host-machines")
	b.libvirt = true
	guest, err := machineguest.Counter(0)
	c.Must(err)
	b.share(c, "counter.img", guest)
	b.install(c, nodeNetworks, "")
	b.runTable(t)
}
