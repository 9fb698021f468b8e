package custom

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const (
	asUser      = "setpriv --reuid=4711 --regid=4711 --clear-groups "
	awareUnit   = "[Service]\nExecStart=/usr/bin/" + asUser + "/opt/quorate/aware.sh\n"
	awareDriver = `#!/bin/sh
case $1 in
describe) printf 'protocol 1\ncontained yes\n' >&3 ;;
online) ` + asUser + `/opt/quorate/aware.sh 3>&- & touch "$QUORATE_STATE_DIR/up" ;;
looksAlive|isAlive) [ -e "$QUORATE_STATE_DIR/up" ] || { echo stopped >&3; exit; } ;;
esac
echo ok >&3
`
)

// applications are the cluster-aware resources of testdata/aware.yaml. All run as the same unprivileged user.
var applications = []string{"plain", "named", "unit", "box", "driven"}

// awareImage has the script and this machine's curl.
func awareImage(t *testing.T) string {
	t.Helper()
	image := containertest.Box("quorate.test/aware:1")
	image.Files["aware.sh"], image.Files["bin/curl"] = "testdata/aware.sh", "/usr/bin/curl"
	image.Links["bin/sleep"], image.Links["bin/id"] = "busybox", "busybox"
	libraries, err := exec.CommandContext(t.Context(), "ldd", "/usr/bin/curl").Output()
	beside.Must(t, err)
	for _, path := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		image.Files[path[1:]] = path
	}
	return beside.SaveImage(t, image)
}

// awaitStatus waits until each application has read its own status on the host, and has reported it back.
func awaitStatus(c *e2etest.Test, host string) (epoch int64) {
	c.Helper()
	c.AwaitOnline("aware", host)
	g := c.Group("aware")
	for _, name := range applications {
		c.AwaitMessage(name, fmt.Sprintf(`4711 {"cluster":"demo","namespace":"demo","group":"aware","resource":%q,"owner":%q,"epoch":%d,"state":"Online"`,
			name, host, g.Status.Assignment.Epoch))
	}
	return g.Status.Assignment.Epoch
}

func TestClusterAware(t *testing.T) {
	c := bed.Begin(t)
	hosts, image := []string{"node-b", "node-c"}, awareImage(t)
	install(c, "/opt/quorate/aware.sh", c.ReadFile("testdata/aware.sh"), hosts...)
	install(c, drivers+"aware", awareDriver, hosts...)
	c.Defer(func(c *e2etest.Test) { beside.StopContainerd(c.Ctx, c.Lab, hosts...) })
	for _, host := range hosts {
		c.Must(c.RunSystemd(c.Ctx, host, "aware.service", awareUnit))
		beside.RunContainerd(t, c.Ctx, c.Lab, host)
		beside.ImportImage(t, c.Ctx, c.Lab, host, image)
	}
	c.Create(c.ReadFile("testdata/aware.yaml"))
	c.Defer(func(c *e2etest.Test) { // so that the deletion does not wait
		for _, host := range hosts {
			c.Host(host).Exec("touch", "/tmp/prepared")
		}
	})
	first := awaitStatus(c, "node-c")

	// The applications' user gets nothing from their sockets outside their cgroups. Root does.
	const ask = `for s in /run/quorate-apps/*/api.sock; do %s curl -fs --unix-socket $s http://localhost/v1/status || true; done`
	if out := c.Host("node-c").Run(fmt.Sprintf(ask, "")); strings.Count(out, "epoch") != len(applications) {
		t.Errorf("root got %s", out)
	}
	if out := c.Host("node-c").Run("for s in /run/quorate-apps/*/api.sock; do " + asUser +
		"sh -c 'test -w $0 || echo unreachable; curl -fs --unix-socket $0 http://localhost/v1/status || true' $s; done"); out != "" {
		t.Errorf("a process outside the resources got %s", out)
	}

	// After an agent restart, the same processes hear of the move. The address stays until the last one is prepared.
	const leaders = "pgrep -u 4711 -f '[a]ware.sh' | xargs ps -o sid= -p | sort -u"
	before := c.Host("node-c").Run(leaders)
	restartAgent(c, "node-c")
	awaitStatus(c, "node-c")
	moved := make(chan error, 1)
	go func() { moved <- c.Cluster.Move(c.Ctx, 2*beside.Recovery, "aware", "node-b") }()
	c.Host("node-c").Eventually("test $(" + fmt.Sprintf(ask, "") + ` | grep -c '"reason":"Move","secondsLeft":0}') = 4`)
	if after := c.Host("node-c").Run("ip -o addr | grep -q 10.77.2.109/; " + leaders); after != before || len(strings.Fields(after)) != len(applications) {
		t.Errorf("the applications' sessions were %q, and are %q", before, after)
	}
	c.Host("node-c").Run("touch /tmp/prepared")
	c.Must(<-moved)
	if second := awaitStatus(c, "node-b"); second <= first {
		t.Errorf("the epoch went from %d to %d", first, second)
	}
	c.Host("node-c").Run(`test -z "$(ls /run/quorate-apps)"`)

	// A reported failure restarts that application alone.
	c.Host("node-b").Run("touch /tmp/sick")
	c.AwaitResource("plain", "has restarted", func(r *v1alpha1.Resource) bool { return r.Status.Restarts > 0 })
	c.Host("node-b").Run("rm /tmp/sick")
	for _, name := range applications[1:] {
		if r := c.AwaitMessage(name, "degraded"); r.Status.Restarts > 0 {
			t.Errorf("%s was restarted", name)
		}
	}
}
