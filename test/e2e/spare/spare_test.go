package spare

import (
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const standby = "node-d"

var sites = []beside.Site{site("north", "10.77.2.151", "node-a"), site("east", "10.77.2.152", "node-b"), site("south", "10.77.2.153", "node-c")}

func site(group, address, home string) beside.Site {
	return beside.Site{Group: group, URL: "http://" + address + "/", Address: address, Home: home}
}

var bed = &e2etest.Suite{Options: lab.Options{Name: "spare", Hosts: 4}, Samples: "three-plus-one", Sites: sites}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// loseHome cuts the power of a site's host under writing clients. The standby must go on with all that was acknowledged.
func loseHome(c *e2etest.Test, s beside.Site) {
	c.Helper()
	before, clients := c.Visited(s), c.Watch(s)
	time.Sleep(time.Second)
	c.PowerCut(s.Home)
	c.AwaitOnline(s.Group, standby)
	time.Sleep(time.Second)
	report, err := clients.Stop()
	c.Must(err)
	for _, o := range report.Outages {
		c.Logf("clients of %s waited %s", s.Group, o.Length)
	}
	if after := c.Visited(s); after.Host != standby || after.Count <= before.Count+report.Good {
		c.Errorf("%s counted %d and acknowledged %d more; now %s counts %d", s.Group, before.Count, report.Good, after.Host, after.Count)
	}
}

// Two hosts are lost, one after the other: the standby takes the groups of both, and gives each back when its host returns. The third group
// is left alone.
func TestStandbyTakesOver(t *testing.T) {
	c := bed.Begin(t)
	lost, bystander := []beside.Site{sites[0], sites[2]}, sites[1] // the lab's managers are on the first two hosts: one is needed
	before := c.Visited(bystander)
	for _, s := range lost {
		loseHome(c, s)
	}
	for _, s := range lost {
		away := c.Visited(s)
		c.PowerOn(s.Home)
		if back := c.Served(s, standby); back.Host != s.Home || back.Count <= away.Count {
			t.Errorf("%s was %+v, and is %+v", s.Group, away, back)
		}
	}
	c.NothingOn(t, c.Ctx, standby, sites...)
	c.WantSameProcess(before, c.Visited(bystander))
}
