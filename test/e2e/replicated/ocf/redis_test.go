package ocf

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

var redis = service{sample: "redis-ocf.yaml", group: "cache", virtualIP: "10.77.2.127", process: "redis-server", connect: connectRedis}

// beginRedis gives node-b the best score. The agent takes it from replica-priority.
func beginRedis(t *testing.T) *scene {
	t.Helper()
	s := newScene(t, redis)
	for host, priority := range map[string]int{"node-a": 100, "node-b": 200, "node-c": 100} {
		s.Host(host).Run(fmt.Sprintf(`install -d -o redis /srv/redis
cat > /srv/redis/redis.conf <<END
dir /srv/redis
protected-mode no
appendonly yes
appendfsync always
repl-diskless-sync-delay 0
replicaof no-such-master 6379
replica-announce-ip %s
replica-priority %d
END
sync -f /srv/redis`, host, priority))
	}
	return s
}

// cutPrimary cuts the power once the replicas have every write, because Redis replicates asynchronously.
func (s *scene) cutPrimary(host string) {
	s.Helper()
	s.writer.paused(func() {
		s.replicated(hosts...)
		s.PowerCut(host)
	})
}

func TestRedis(t *testing.T) {
	s := beginRedis(t)

	s.step("the best score is promoted first")
	s.apply(v1alpha1.OCFFailoverTrustScores)
	s.verify("node-b", hosts...)

	s.step("agents restart")
	s.restartAgents("node-b")

	s.step("switchover")
	s.kubectl("quorate", "move", s.group, "node-c")
	s.verify("node-c", hosts...)

	s.step("power cut of the primary")
	s.cutPrimary("node-c")
	s.verify("node-b", s.Others("node-c")...)

	s.step("the former primary returns")
	s.PowerOn("node-c")
	s.verify("node-b", hosts...)

	s.step("the primary is cut off, and misses the next promotion")
	s.writer.paused(func() {
		s.replicated(hosts...)
		s.Must(s.SplitHosts(s.Ctx, []string{"node-b"}, s.Others("node-b")))
		s.settle(s.Others("node-b")...)
	})
	primary := s.verify("", s.Others("node-b")...)
	s.Must(s.HealAll(s.Ctx))
	s.verify(primary, hosts...)

	s.step("the resource is deleted")
	s.kubectl("delete", "-f", samples+"/"+s.sample, "--timeout", recovery.String())
	for _, host := range hosts {
		s.Host(host).Run(`for _ in $(seq 300); do pgrep -x redis-server || ls /run/quorate/ocf-clones/* || exit 0; sleep 0.2; done; exit 1`)
	}
}

func TestRedisManualFailover(t *testing.T) {
	s := beginRedis(t)

	s.step("the first promotion needs the operator, who overrules the scores")
	s.apply(v1alpha1.OCFFailoverManual)
	s.instance("node-b", "waiting for the operator", func(i v1alpha1.InstanceStatus) bool { return i.Reason == v1alpha1.InstanceReasonUnrecorded })
	s.instance("node-a", "a replica", func(i v1alpha1.InstanceStatus) bool { return i.Role == v1alpha1.RoleReplica })
	s.kubectl("quorate", "promote", s.resource(), "--node", "node-a", "--accept-data-loss")
	s.verify("node-a", hosts...)

	s.step("a switchover needs no confirmation")
	s.kubectl("quorate", "move", s.group, "node-c")
	s.verify("node-c", hosts...)

	s.step("power cut of the primary: no replica is promoted")
	s.cutPrimary("node-c")
	for _, host := range s.Others("node-c") {
		s.instance(host, "out of sync", func(i v1alpha1.InstanceStatus) bool { return !i.Fit && i.Reason == v1alpha1.InstanceReasonOutOfSync })
	}
	for range 10 {
		s.readOnly("node-a")
		s.readOnly("node-b")
		time.Sleep(time.Second)
	}
	if s.withSession(s.Ctx, s.virtualIP, func(context.Context, session) error { return nil }) == nil {
		t.Fatal("the virtual IP answers without a primary")
	}

	s.step("the operator promotes a replica")
	s.kubectl("quorate", "promote", s.resource(), "--node", "node-a", "--accept-data-loss")
	s.verify("node-a", s.Others("node-c")...)
	s.PowerOn("node-c")
	s.verify("node-a", hosts...)
}
