package custom

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/observe"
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
	must(t, err)
	for _, path := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		image.Files[path[1:]] = path
	}
	return beside.SaveImage(t, image)
}

// awaitStatus waits until each application has read its own status on the host, and has reported it back.
func awaitStatus(t *testing.T, ctx context.Context, host string) (epoch int64) {
	t.Helper()
	must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, "aware", host))
	g, err := bed.Cluster.Group(ctx, "aware")
	must(t, err)
	for _, name := range applications {
		awaitMessage(t, ctx, name, fmt.Sprintf(`4711 {"cluster":"demo","namespace":"demo","group":"aware","resource":%q,"owner":%q,"epoch":%d,"state":"Online"`,
			name, host, g.Status.Assignment.Epoch))
	}
	return g.Status.Assignment.Epoch
}

func TestClusterAware(t *testing.T) {
	ctx := bed.Begin(t, beside.Site{Group: "aware"})
	must(t, bed.Home(ctx))
	hosts, image := []string{"node-b", "node-c"}, awareImage(t)
	install(t, ctx, "/opt/quorate/aware.sh", read(t, "testdata/aware.sh"), hosts...)
	install(t, ctx, drivers+"aware", awareDriver, hosts...)
	t.Cleanup(func() { beside.StopContainerd(context.Background(), bed.Lab, hosts...) })
	for _, host := range hosts {
		must(t, bed.RunSystemd(ctx, host, "aware.service", awareUnit))
		beside.RunContainerd(t, ctx, bed.Lab, host)
		beside.ImportImage(t, ctx, bed.Lab, host, image)
	}
	beside.Create(t, ctx, bed.Cluster, read(t, "testdata/aware.yaml"), func(context.Context) {})
	t.Cleanup(func() { // so that the deletion does not wait
		for _, host := range hosts {
			shell(t, context.Background(), host, "touch /tmp/prepared")
		}
	})
	first := awaitStatus(t, ctx, "node-c")

	// The applications' user gets nothing from their sockets outside their cgroups. Root does.
	const ask = `for s in /run/quorate-apps/*/api.sock; do %s curl -fs --unix-socket $s http://localhost/v1/status || true; done`
	if out := shell(t, ctx, "node-c", fmt.Sprintf(ask, "")); strings.Count(out, "epoch") != len(applications) {
		t.Errorf("root got %s", out)
	}
	if out := shell(t, ctx, "node-c", "for s in /run/quorate-apps/*/api.sock; do "+asUser+
		"sh -c 'test -w $0 || echo unreachable; curl -fs --unix-socket $0 http://localhost/v1/status || true' $s; done"); out != "" {
		t.Errorf("a process outside the resources got %s", out)
	}

	// After an agent restart, the same processes hear of the move. The address stays until the last one is prepared.
	const leaders = "pgrep -u 4711 -f '[a]ware.sh' | xargs ps -o sid= -p | sort -u"
	before := shell(t, ctx, "node-c", leaders)
	restartAgent(t, ctx, "node-c")
	awaitStatus(t, ctx, "node-c")
	moved := make(chan error, 1)
	go func() { moved <- bed.Cluster.Move(ctx, 2*beside.Recovery, "aware", "node-b") }()
	eventually(t, ctx, "node-c", "test $("+fmt.Sprintf(ask, "")+` | grep -c '"reason":"Move","secondsLeft":0}') = 4`)
	if after := shell(t, ctx, "node-c", "ip -o addr | grep -q 10.77.2.109/; "+leaders); after != before || len(strings.Fields(after)) != len(applications) {
		t.Errorf("the applications' sessions were %q, and are %q", before, after)
	}
	shell(t, ctx, "node-c", "touch /tmp/prepared")
	must(t, <-moved)
	if second := awaitStatus(t, ctx, "node-b"); second <= first {
		t.Errorf("the epoch went from %d to %d", first, second)
	}
	shell(t, ctx, "node-c", `test -z "$(ls /run/quorate-apps)"`)

	// A reported failure restarts that application alone.
	shell(t, ctx, "node-b", "touch /tmp/sick")
	must(t, observe.Wait(ctx, beside.Recovery, "plain has restarted", func(ctx context.Context) (bool, string, error) {
		r, err := bed.Cluster.Resource(ctx, "plain")
		return err == nil && r.Status.Restarts > 0, "", err
	}))
	shell(t, ctx, "node-b", "rm /tmp/sick")
	for _, name := range applications[1:] {
		if r := awaitMessage(t, ctx, name, "degraded"); r.Status.Restarts > 0 {
			t.Errorf("%s was restarted", name)
		}
	}
}
