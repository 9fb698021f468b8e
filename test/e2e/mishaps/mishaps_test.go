package mishaps

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
)

// mishap is one fault, including the removal of its cause.
type mishap struct {
	name string
	run  func(*scene)
	// starts is how often PostgreSQL may start. With 0, its sessions must survive too.
	starts int
	// short puts the mishap into `make ci`.
	short bool
}

var powerCut = mishap{name: "power cut", run: (*scene).failOver, starts: 1}

var catalogue = []mishap{
	{name: "firewall reload", run: onAllHosts("systemctl reload nftables"), short: true},
	{name: "firewall restart", run: onAllHosts("systemctl stop nftables; sleep 0.3; systemctl start nftables")},
	{name: "networkd restart", run: onOwner("systemctl restart systemd-networkd"), short: true},
	{name: "virtual IP deleted", run: virtualIPDeleted},
	{name: "host addresses lost", run: hostAddressesLost, starts: 1},
	{name: "host route deleted", run: hostRouteDeleted, starts: 1},
	{name: "virtual IP in use", run: virtualIPInUse, starts: 1},
	{name: "hang after firewall reload", run: hangAfterFirewallReload, starts: 1},

	{name: "agent restart", run: agentRestarts(1), short: true},
	{name: "ten agent restarts", run: agentRestarts(10)},
	{name: "run state deleted", run: runStateDeleted, short: true},
	{name: "reboot after run state deleted", run: rebootWithoutRunState, starts: 1},
	{name: "package reconfigured", run: packageReconfigured},
	{name: "systemd upgrade", run: onOwner("systemctl daemon-reexec; systemctl restart systemd-journald systemd-logind")},
	{name: "standby reboot", run: standbyReboot},
	{name: "owner reboot", run: ownerReboot, starts: 1, short: true},
	{name: "owner cordoned", run: ownerCordoned, starts: 1},
	{name: "agent stopped", run: agentStopped, starts: 1},
	{name: "agent misconfigured", run: agentMisconfigured, starts: 1},
	{name: "all hosts shut down", run: allHostsShutDown, starts: 1},
	{name: "majority lost", run: majorityLost, starts: 1},

	{name: "late storage", run: lateStorage, starts: 1},
	{name: "owner loses storage", run: ownerLosesStorage, starts: 1},
	{name: "shell in the mount", run: shellInMount, starts: 2},
	{name: "files in the mount point", run: filesInMountPoint, starts: 1},
	{name: "link on the data disk", run: linkOnDataDisk},

	{name: "state disk full", run: stateDiskFull},
	{name: "state disk read-only", run: stateDiskReadOnly},
	{name: "state disk stalls", run: stateDiskStalls},
	{name: "run directory full", run: runDirectoryFull},
	{name: "crash with a full state disk", run: crashWhileFull(stateDir), starts: 1},
	{name: "crash with a full run directory", run: crashWhileFull("/run"), starts: 1},
	{name: "reboot with a full run directory", run: rebootWithFullRun, starts: 1},
	{name: "log flood", run: logFlood},

	{name: "invalid edit", run: invalidEdit},
	{name: "bad objects and a power cut", run: badObjects, starts: 1, short: true},
	{name: "wrong command corrected", run: wrongCommand, starts: 1},
}

func TestEveryMishap(t *testing.T) {
	c, db := startDatabase(t)
	for _, m := range catalogue {
		passed := c.Step(m.name, func(c *e2etest.Test) {
			if !m.short {
				e2etest.Long(c.T)
			}
			db.survive(c, m, nil)
		})
		if !passed {
			return // The cluster's state is unknown, so later results would mislead.
		}
	}
}

func TestRandomSequence(t *testing.T) {
	e2etest.Long(t)
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("QUORATE_MISHAP_SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("QUORATE_MISHAP_SEED must be a whole number, such as 7: %v", err)
	}
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	var sequence []mishap
	for range e2etest.Count(t, "QUORATE_MISHAPS", 50) {
		sequence = append(sequence, catalogue[random.IntN(len(catalogue))])
		if random.IntN(4) == 0 {
			sequence = append(sequence, powerCut)
		}
	}
	c, db := startDatabase(t)
	for i, m := range sequence {
		if !c.Step(fmt.Sprintf("%02d %s", i+1, m.name), func(c *e2etest.Test) { db.survive(c, m, random) }) {
			return
		}
	}
}
