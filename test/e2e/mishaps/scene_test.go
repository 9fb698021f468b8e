package mishaps

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/nodeagent"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// scene is the context of one mishap.
type scene struct {
	*database
	*e2etest.Test
	// owner runs the database when the mishap begins; standby does not.
	owner, standby string
	// outage is how long storage or a network stays away.
	outage time.Duration
}

func (s *scene) sql(host, statement string) string {
	s.Helper()
	return s.Host(host).Run("setpriv --reuid=postgres --regid=postgres --clear-groups psql -XAtq -h " + mountPath + `/run -c "` + statement + `"`)
}

func onOwner(script string) func(*scene) {
	return func(s *scene) { s.Host(s.owner).Run(script) }
}

func onAllHosts(script string) func(*scene) {
	return func(s *scene) {
		for _, host := range s.Hosts {
			s.Host(host).Run(script)
		}
	}
}

func (s *scene) currentOwner() (node string) {
	s.Helper()
	s.AwaitGroup(group, "online", func(g *v1alpha1.ResourceGroup) bool {
		node = g.Status.Owner
		return g.Status.State == v1alpha1.GroupOnline && node != ""
	})
	return node
}

func (s *scene) onlineElsewhere(g *v1alpha1.ResourceGroup) bool {
	return g.Status.State == v1alpha1.GroupOnline && g.Status.Owner != s.owner
}

// servedElsewhere waits until a host other than the original owner acknowledges rows.
func (s *scene) servedElsewhere() {
	s.Helper()
	s.AwaitGroup(group, "online on another node", s.onlineElsewhere)
	s.Must(s.writer.WaitForRows(s.Ctx, recovery))
}

// failOver cuts the owner's power, and restores it once another host serves.
func (s *scene) failOver() {
	s.Helper()
	s.PowerCut(s.owner)
	s.servedElsewhere()
	s.PowerOn(s.owner)
}

func (s *scene) waitStatus(limit time.Duration, what string, ok func(health overview.Health, text string) bool) {
	s.Helper()
	s.Within(limit).Await("status "+what, func(context.Context) (bool, string, error) {
		out, _ := s.QuorateCommand("status", "-o", "json").Output() // the exit code is not 0 for an unhealthy cluster
		text := string(out)
		var status struct{ Clusters []overview.Overview }
		if json.Unmarshal(out, &status) == nil && len(status.Clusters) == 1 && ok(status.Clusters[0].Health, text) {
			return true, "", nil
		}
		time.Sleep(500 * time.Millisecond)
		return false, text, nil
	})
}

// statusNames waits until status reports a problem whose description contains the text.
func (s *scene) statusNames(want string) {
	s.Helper()
	const deadline = timing.InventoryInterval + timing.LazyStatusInterval + e2etest.Allowance
	s.waitStatus(deadline, "names "+want, func(health overview.Health, text string) bool {
		return health != overview.Healthy && strings.Contains(text, want)
	})
}

// awaitObserved waits until the owner's agent has recorded the database's start, which takes up to two rounds of its
// checks. If the agent is restarted earlier, status rightly says that the database's files are not known.
func (s *scene) awaitObserved() {
	s.Helper()
	s.Host(s.owner).Eventually(`for pid in $(grep -oP '"leader":\s*\{\s*"pid":\s*\K\d+' /run/quorate/usage.json); do
		if grep -qa postgres /proc/$pid/cmdline; then exit; fi
	done; exit 1`)
}

// awaitBoot waits until every host runs an agent. It keeps the start of systemd, the kubelet and the pod out of the time that
// the cluster has to recover.
func (s *scene) awaitBoot() {
	s.Helper()
	for _, host := range s.Hosts {
		s.AwaitAgent(host, "the agent runs", func(*nodeagent.LocalStatus) bool { return true })
	}
}

// recovered waits until the client is served and the whole cluster is healthy.
func (s *scene) recovered() {
	s.Helper()
	s.Must(s.writer.WaitForRows(s.Ctx, recovery))
	s.AwaitUp(s.Hosts...)
	s.waitStatus(recovery, "is Healthy", func(health overview.Health, _ string) bool { return health == overview.Healthy })
	s.Must(s.writer.WaitForRows(s.Ctx, recovery))
}

// standbysHaveFailed waits until the client is served, and reports whether status then warns with StandbysFailed
// instead of becoming Healthy.
func (s *scene) standbysHaveFailed() (failed bool) {
	s.Helper()
	s.Must(s.writer.WaitForRows(s.Ctx, recovery))
	s.AwaitUp(s.Hosts...)

	s.waitStatus(recovery, "is Healthy or names StandbysFailed", func(health overview.Health, text string) bool {
		failed = strings.Contains(text, "StandbysFailed")
		return failed || health == overview.Healthy
	})
	return failed
}
