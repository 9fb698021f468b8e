package services

import (
	"strings"

	"github.com/google/go-cmp/cmp"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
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

func useNetworkName(c *e2etest.Test) {
	const host = "node-b"
	manifests := c.ReadFile("testdata/named.yaml")
	copyTo(c, host, "testdata/units", "/etc/systemd/system")
	c.Host(host).Run("install -d /var/lib/named; cd /var/lib/named; touch hardened forking; chmod 666 *; install -d -o daemon /var/lib/outside; systemctl daemon-reload")
	// probed compares the lines that a unit has written since the last call.
	probed := func(when, resource string, want ...string) {
		c.Helper()
		got := c.Host(host).Run("cd /var/lib/named; cat " + resource + "; : >" + resource)
		if diff := cmp.Diff(want, strings.Split(got, "\n")); diff != "" {
			c.Errorf("%s, %s (-want +got):\n%s", resource, when, diff)
		}
		checkHostName(c, host)
	}

	c.Apply(manifests)
	c.AwaitOnline("named", host)
	probed("start", "hardened", hardenedStart...)
	probed("start", "forking", forkingStart...)
	c.Host(host).Eventually("journalctl -o cat -u named-forking -t sh | grep -qx forking")

	c.Must(c.KillProcess(c.Ctx, host, "agent"))
	c.Host(host).Run("systemctl reload named-hardened")
	probed("reload during an agent restart", "hardened", "reload"+asDaemon)
	c.Host(host).Eventually("quorate-agent status")
	c.Host(host).Run("systemctl kill --signal=KILL 'quorate-name-*'; systemctl reload named-hardened")
	probed("reload after the helper was killed", "hardened", "reload"+asDaemon)

	// The forced stop that follows the crash can leave the old drop-in loaded. The next start must use the edited unit file.
	// The old helper can outlive the stop too. The unit "keep" makes sure that it does.
	c.Host(host).Run(`systemd-run --unit keep --property "$(grep ^Wants= /run/systemd/system/named-forking.service.d/zz-quorate.conf)" sleep infinity`)
	c.Host(host).Run("sed -i 's/probe started/probe edited/' /etc/systemd/system/named-forking.service; kill -KILL $(cat /run/named-forking.pid)")
	c.Host(host).Eventually("grep -qx 'edited" + asRoot + "' /var/lib/named/forking")
	c.AwaitResource("forking", "is restarted", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceOnline && r.Status.Restarts == 1
	})
	c.Host(host).Run("systemctl stop keep")

	c.Must(c.Reboot(c.Ctx, host))
	c.Host(host).Eventually("systemctl is-active named-hardened")
	c.AwaitOnline("named", host)
	probed("reboot", "hardened", append(hardenedStop, hardenedStart...)...)

	c.Apply(missingProgram)
	c.AwaitResource("missing", "fails to start", func(r *v1alpha1.Resource) bool {
		return r.Status.State == v1alpha1.ResourceFailed && strings.Contains(r.Status.Message, "did not start")
	})

	c.Delete(manifests + "---" + missingProgram)
	probed("stop", "hardened", hardenedStop...)
	awaitNothingLeft(c, host)
	c.Host(host).Run("! systemctl show named-hardened named-forking | grep run-named")
}
