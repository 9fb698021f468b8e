package dist

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// TestInstallPackages installs the agent's deb on stock Debian hosts and fails over. It then replaces the deb with the rpm on one host.
func TestInstallPackages(t *testing.T) {
	r := built(t).copied(t)
	bed := up(t, lab.Options{
		Systemd: true, Package: r.deb(t, "quorate-agent", runtime.GOARCH), BinDir: labBinaries(t, r), Manifests: checkout + "/config/samples/demo",
	})
	var err error
	bed.Cluster, err = observe.New(bed.Kubeconfig(), "demo")
	must(t, err)
	s := newShell(t, bed.Lab, r.dir)
	s.installCLI(t, r.version)
	lost := failOver(t, bed, s, r.version)
	must(t, bed.Start(t.Context(), lost))
	must(t, bed.Home(t.Context(), beside.Shop))

	h := host{bed, beside.Shop.Home}
	h.run(t, read(t, r.deb(t, "kubectl-quorate", runtime.GOARCH)), "cat >/root/cli.deb; dpkg --install /root/cli.deb")
	if out := h.run(t, nil, "quoratectl --version"); !strings.Contains(out, r.version) {
		t.Errorf("the packaged CLI prints %q, want version %s", out, r.version)
	}
	h.rpmLifecycle(t, r.rpm(t, "quorate-agent", runtime.GOARCH))
}

// labBinaries returns a directory with the lab's own programs, and the manager and agent of the release's image.
func labBinaries(t *testing.T, r release) string {
	t.Helper()
	dir := t.TempDir()
	_, images := r.images(t, "quorate")
	for _, name := range []string{"quorate-manager", "quorate-agent"} {
		must(t, os.WriteFile(filepath.Join(dir, name), images["linux/"+runtime.GOARCH]["usr/local/bin/"+name], 0o755))
	}
	for _, name := range []string{"quorate-lab", "quorate-visits"} {
		must(t, os.WriteFile(filepath.Join(dir, name), read(t, filepath.Join(os.Getenv("QUORATE_BIN"), name)), 0o755))
	}
	return dir
}

type host struct {
	*beside.Bed
	name string
}

// run runs a script on the host, which must succeed, and returns its output.
func (h host) run(t *testing.T, stdin []byte, script string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	if err := h.ExecStreams(ctx, lab.Streams{In: bytes.NewReader(stdin), Out: &stdout, Err: &stderr}, h.name, "sh", "-ec", script); err != nil {
		t.Fatalf("on %s: %s\n%v:\n%s%s", h.name, script, err, &stdout, &stderr)
	}
	return stdout.String()
}

// provideRPM copies this machine's rpm with its libraries to the host, and returns the command that runs it there.
func (h host) provideRPM(t *testing.T) string {
	t.Helper()
	archive := output(t, "sh", "-ec", `tar -ch --transform='s|.*/||' /usr/bin/rpm /usr/lib/rpm/rpmrc /usr/lib/rpm/macros $(ldd /usr/bin/rpm | grep -o '/[^ ]*')`)
	h.run(t, []byte(archive), "mkdir /root/rpm; tar -x -C /root/rpm")
	return "RPM_CONFIGDIR=/root/rpm /root/rpm/ld-linux* --library-path /root/rpm /root/rpm/rpm --dbpath /root/rpm/db --nodeps --noplugins"
}

// rpmLifecycle runs the rpm's scriptlets for an installation, an upgrade and a removal on the shop's home.
func (h host) rpmLifecycle(t *testing.T, file string) {
	t.Helper()
	ctx, rpm := t.Context(), h.provideRPM(t)
	h.run(t, read(t, file), "cat >/root/agent.rpm; cp /etc/default/quorate-agent /root/settings; dpkg --purge quorate-agent")
	h.Served(t, ctx, beside.Shop, h.name)

	h.run(t, nil, rpm+` --install /root/agent.rpm
systemctl is-enabled quorate-agent
test "$(systemctl show --property=MainPID --value quorate-agent)" = 0
cp /root/settings /etc/default/quorate-agent
systemctl start quorate-agent`)
	must(t, h.Home(ctx, beside.Shop))

	const agentPID = "systemctl is-enabled --quiet quorate-agent; systemctl show --property=MainPID --value quorate-agent"
	oldAgent, before := h.run(t, nil, agentPID), h.Visited(t, ctx, beside.Shop)
	// Unlike --replacepkgs, --reinstall also runs the old package's %preun and %postun, as an upgrade does.
	h.run(t, nil, rpm+" --reinstall /root/agent.rpm; cmp /root/settings /etc/default/quorate-agent")
	if newAgent := h.run(t, nil, agentPID); newAgent == oldAgent || newAgent == "0\n" {
		t.Errorf("the agent was process %q before the upgrade and is %q after it", oldAgent, newAgent)
	}
	must(t, h.Cluster.WaitNodes(ctx, timeout, v1alpha1.NodeUp, h.name))
	if after := h.Visited(t, ctx, beside.Shop); after.Host != before.Host || after.PID != before.PID {
		t.Errorf("the upgrade restarted the shop: %+v, then %+v", before, after)
	}

	h.run(t, nil, rpm+` --erase quorate-agent
test "$(systemctl show --property=MainPID --value quorate-agent)" = 0
test ! -e /usr/bin/quorate-agent
test ! -L /etc/systemd/system/multi-user.target.wants/quorate-agent.service
test -s /var/lib/quorate/membership.json`)
	h.Served(t, ctx, beside.Shop, h.name)
	h.NothingOn(t, ctx, h.name, beside.Shop)
}
