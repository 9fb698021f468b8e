package services

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
)

const missingProgram = `
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: missing, namespace: demo}
spec:
  groupName: named
  type: GenericService
  dependsOn: [{name: named-name}]
  restart: {policy: Never}
  genericService: {unit: named-missing.service, useNetworkName: true}
`

// The lines that testdata/units/named-probe writes end with the host name, its address and the user id.
const (
	asRoot   = " named 10.77.2.173 0"
	asDaemon = " named 10.77.2.173 1"
)

var (
	hardenedStart = []string{"condition" + asDaemon, "privileged" + asRoot, "start" + asDaemon}
	hardenedStop  = []string{"stop" + asDaemon, "stopped" + asDaemon}
	forkingStart  = []string{
		`100% "é" \x ; named-forking two words $WORDS` + asRoot, "${WORDS}" + asRoot, "other-name" + asRoot, "start" + asRoot, "started" + asRoot,
	}
)

func (c cluster) useNetworkName(t *testing.T) {
	const host = "node-b"
	ctx, manifests := t.Context(), read(t, "testdata/named.yaml")
	c.copyTo(t, host, "testdata/units", "/etc/systemd/system")
	c.run(t, host, "install -d /var/lib/named; cd /var/lib/named; touch hardened forking; chmod 666 *; install -d -o daemon /var/lib/outside; systemctl daemon-reload")
	// probed compares the lines that a unit has written since the last call.
	probed := func(when, resource string, want ...string) {
		t.Helper()
		got := c.run(t, host, "cd /var/lib/named; cat "+resource+"; : >"+resource)
		if diff := cmp.Diff(want, strings.Split(got, "\n")); diff != "" {
			t.Errorf("%s, %s (-want +got):\n%s", resource, when, diff)
		}
		c.checkHostName(t, host)
	}

	c.create(t, manifests)
	must(t, c.Cluster.WaitOnline(ctx, beside.Recovery, "named", host))
	probed("start", "hardened", hardenedStart...)
	probed("start", "forking", forkingStart...)
	c.await(t, host, "journalctl -o cat -u named-forking -t sh | grep -qx forking")

	must(t, c.KillProcess(ctx, host, "agent"))
	c.run(t, host, "systemctl reload named-hardened")
	probed("reload during an agent restart", "hardened", "reload"+asDaemon)
	c.await(t, host, "quorate-agent status")
	c.run(t, host, "systemctl kill --signal=KILL 'quorate-name-*'; systemctl reload named-hardened")
	probed("reload after the helper was killed", "hardened", "reload"+asDaemon)

	// The forced stop that follows the crash can leave the old drop-in loaded. The next start must use the edited unit file.
	// The old helper can outlive the stop too. The unit "keep" makes sure that it does.
	c.run(t, host, `systemd-run --unit keep --property "$(grep ^Wants= /run/systemd/system/named-forking.service.d/zz-quorate.conf)" sleep infinity`)
	c.run(t, host, "sed -i 's/probe started/probe edited/' /etc/systemd/system/named-forking.service; kill -KILL $(cat /run/named-forking.pid)")
	c.await(t, host, "grep -qx 'edited"+asRoot+"' /var/lib/named/forking")
	c.awaitResource(t, "forking", "is restarted", func(s *v1alpha1.ResourceStatus) bool { return s.State == v1alpha1.ResourceOnline && s.Restarts == 1 })
	c.run(t, host, "systemctl stop keep")

	must(t, c.Reboot(ctx, host))
	c.await(t, host, "systemctl is-active named-hardened")
	must(t, c.Cluster.WaitOnline(ctx, beside.Recovery, "named", host))
	probed("reboot", "hardened", append(hardenedStop, hardenedStart...)...)

	c.create(t, missingProgram)
	c.awaitResource(t, "missing", "fails to start", func(s *v1alpha1.ResourceStatus) bool {
		return s.State == v1alpha1.ResourceFailed && strings.Contains(s.Message, "did not start")
	})

	beside.Delete(t, ctx, c.Cluster, manifests+"---"+missingProgram)
	probed("stop", "hardened", hardenedStop...)
	c.awaitNothingLeft(t, host)
	c.run(t, host, "! systemctl show named-hardened named-forking | grep run-named")
}
