package units

import (
	"regexp"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// installStore installs a server that checks its configuration, and saves its data at the end of a slow stop.
const installStore = `mkdir -p /etc/store; echo valid >/etc/store/conf
cat >/etc/systemd/system/store.service <<'END'
[Service]
ExecStartPre=/bin/grep -x valid /etc/store/conf
ExecStart=/bin/sleep 86400
ExecReload=/bin/grep -x valid /etc/store/conf
ExecStop=/bin/sh -c 'sleep 12; hostname >/srv/quorate/store/data'
END
systemctl daemon-reload`

func TestLocalFilesAndMistakes(t *testing.T) {
	c := bed.BeginUnaudited(t, "a host runs a second copy on purpose")
	s := &service{name: "store"}
	c.RunOnAll(installStore)
	c.Host("node-b").Run("mkdir -p /srv/quorate/store; touch /srv/quorate/store/data; systemctl start store")
	create(c, "store.yaml")
	c.AwaitOnline("store", "node-a")
	c.Host("node-b").Eventually("quorate-agent kept list | grep demo/store")

	c.Step("a new possible owner keeps its own unit", func(c *e2etest.Test) {
		c.Patch(c.Resource("store"), `{"spec": {"possibleOwners": null}}`)
		s.awaitProblem(c, "node-b", v1alpha1.ProblemStrayCopy)
		time.Sleep(timing.StrayInterval + e2etest.Allowance) // another check
		c.Host("node-b").Run(`systemctl is-active store; test -z "$(systemctl show -P DropInPaths store)"`)
	})
	c.Step("a failed reload is reported", func(c *e2etest.Test) {
		c.Host("node-a").Run("echo shared >/srv/quorate/store/data; sync -f /srv/quorate/store")
		c.Host("node-a").Run("echo typo >/etc/store/conf; ! systemctl reload store")
		s.awaitProblem(c, "node-a", typespec.ProblemReloadFailed)
		c.Host("node-b").Eventually("grep -a typo /var/lib/quorate/checkpoints/*.save")
	})
	c.PowerCut("node-a")
	c.Step("the failed start offers the files that worked", func(c *e2etest.Test) {
		command := ""
		c.AwaitResource("store", "names a command", func(r *v1alpha1.Resource) bool {
			command = regexp.MustCompile(`quorate-agent kept restore \S+`).FindString(r.Status.Message)
			return r.Status.State == v1alpha1.ResourceFailed && command != ""
		})
		c.Log(c.Resource("store").Status.Message)
		c.Host("node-b").Run(command)
		c.AwaitOnline("store", "node-b")
	})
	c.Step("the disk and the host both keep their data", func(c *e2etest.Test) {
		(&service{name: "disk-2"}).awaitProblem(c, "node-b", typespec.ProblemMountPointNotEmpty)

		// The unmount is lazy, because the mount is busy until the agent has read the events of these file accesses.
		c.Host("node-b").Run(`grep -x shared /srv/quorate/store/data
			mount --bind --make-private /srv/quorate /mnt; grep -x node-b /mnt/store/data; rm /mnt/store/data; umount --lazy /mnt`)
	})
	c.Rejoin("node-a")
}
