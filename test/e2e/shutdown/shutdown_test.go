package shutdown

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

const installPackage = "dpkg --install /opt/quorate/quorate-agent.deb"

func TestPackage(t *testing.T) {
	s := newScene(t, lab.Options{})
	s.run("restart and upgrade", nodeA, "", func(s *scene) {
		s.keepsQuorum(nodeA, func() { s.Host(nodeA).Run("systemctl restart quorate-agent quorate-shutdown") })
		s.keepsQuorum(nodeA, func() { s.Host(nodeA).Run(installPackage) })
	})
	s.run("reboot of the voter", nodeA, oneMove, reboot(nodeA, nodeB))
	s.run("reboot of the other", nodeB, oneMove, reboot(nodeB, nodeA))
	s.run("stop of the unit", nodeA, oneMove, func(s *scene) {
		s.movesTo(nodeB, func() { s.Host(nodeA).Run("systemctl stop quorate-agent") })
		s.Host(nodeA).Run("systemctl start quorate-agent")
	})
	s.run("removal", nodeB, oneMove, func(s *scene) {
		s.movesTo(nodeA, func() { s.Host(nodeB).Run("dpkg --remove quorate-agent") })
		s.Host(nodeB).Run(installPackage + "; systemctl start quorate-agent")
	})
	s.run("agent killed during the shutdown", nodeA, oneMove, func(s *scene) {
		s.Host(nodeA).Run(`systemd-run -p DefaultDependencies=no sh -c 'until [ -e /var/tmp/ledger-stopping ]; do sleep 0.2; done
systemctl kill --kill-who=main --signal=KILL quorate-agent && touch /var/tmp/agent-killed'`)
		reboot(nodeA, nodeB)(s)
		s.Host(nodeA).Run("rm /var/tmp/agent-killed")
	})
	s.run("all hosts", nodeB, oneMove, powerOffAll)
}

// TestStopTimeout checks that systemd waits for an agent that moves its groups, and not for one that hangs.
func TestStopTimeout(t *testing.T) {
	s := newScene(t, lab.Options{})
	for _, reload := range []string{"daemon-reload", "daemon-reexec"} {
		s.run(reload+" during the stop", nodeA, oneMove, func(s *scene) {
			s.movesTo(nodeB, func() {
				s.Host(nodeA).Run(`systemctl --no-block stop quorate-agent
for i in $(seq 5); do sleep 0.5; systemctl "$1"; done
systemctl stop quorate-agent
systemctl show --property=Result quorate-agent | grep -x Result=success`, reload)
			})
			s.Host(nodeA).Run("systemctl start quorate-agent")
		})
	}
	// After a stop nothing runs on node-b, so its guardian has no reason to kill the agent.
	s.Host(nodeB).Run("systemctl stop quorate-agent; systemctl start quorate-agent")
	for _, verb := range []string{"restart", "stop"} {
		s.Host(nodeB).Run(`agent=$(systemctl show --value --property=MainPID quorate-agent)
systemctl kill --kill-who=main --signal=STOP quorate-agent
timeout 20 systemctl "$1" quorate-agent
test ! -e /proc/$agent
systemctl start quorate-agent`, verb)
	}
}

func TestWithoutDrain(t *testing.T) {
	s := newScene(t, lab.Options{})
	s.run("maintenance", nodeA, oneMove, func(s *scene) {
		s.patchCluster(`{"maintenance":true}`)
		s.keepsQuorum(nodeB, func() { s.Must(s.Reboot(s.Ctx, nodeA)) })
		s.patchCluster(`{"maintenance":false}`)
	})
	s.run("API server down", nodeA, oneMove, func(s *scene) {
		s.Must(s.StopAPI(s.Ctx))
		s.keepsQuorum(nodeB, func() { s.Must(s.Reboot(s.Ctx, nodeA)) })
		s.Must(s.StartAPI(s.Ctx))
	})
	s.run("autonomy", nodeA, oneMove, func(s *scene) {
		s.Must(s.Cluster.SetAutonomy(s.Ctx, "demo", v1alpha1.AutonomyEnabled))
		time.Sleep(5 * time.Second) // the agents copy the cluster's objects
		s.Must(s.StopAPI(s.Ctx))
		s.keepsQuorum(nodeB, func() { s.Must(s.PowerOff(s.Ctx, nodeA)) })
		s.logOnceStarted()
		s.Must(s.StartAPI(s.Ctx))
		s.PowerOn(nodeA)
	})
}

func TestControlPlaneOnTheHost(t *testing.T) {
	s := newScene(t, lab.Options{APIOnHosts: 1})
	s.run("power off", nodeA, oneMove, func(s *scene) {
		// The drop-in that docs/how-to/shutdown.md recommends, with the lab's unit names.
		s.Host(nodeA).Run(`mkdir -p /etc/systemd/system/quorate-shutdown.service.d
printf '[Unit]\nAfter=quorate-etcd.service quorate-kube-apiserver.service\n' >/etc/systemd/system/quorate-shutdown.service.d/api.conf
systemctl daemon-reload`)
		s.keepsQuorum(nodeB, func() { s.Must(s.PowerOff(s.Ctx, nodeA)) })
		s.logOnceStarted()
		s.Served(beside.Shop, nodeA)
		s.PowerOn(nodeA)
	})
}

func TestKubernetes(t *testing.T) {
	s := newScene(t, lab.Options{})
	s.run("cordon", nodeA, oneMove, cordon)
	// The DaemonSet's command replaces the package, as a service that systemd stops at the very beginning of the shutdown.
	s.run("pod", nodeB, oneMove+" "+oneMove, func(s *scene) {
		keeper, err := os.Open(filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-on-host"))
		s.Must(err)
		defer keeper.Close()
		s.Must(s.ExecStreams(s.Ctx, lab.Streams{In: keeper}, nodeA, "sh", "-ec", "cat >/opt/quorate-on-host; chmod +x /opt/quorate-on-host"))
		s.Host(nodeA).Run(`cp /usr/bin/quorate-agent /opt/; cp /etc/quorate/kubeconfig /opt/; dpkg --remove quorate-agent`)
		const startPod = `. /etc/default/quorate-agent
systemd-run /opt/quorate-on-host run --node=node-a --cluster=demo --kubeconfig=/opt/kubeconfig $QUORATE_ARGS`
		s.AwaitNodes(v1alpha1.NodeDown, nodeA)
		s.Host(nodeA).Run(startPod)
		s.Must(s.Home(s.Ctx, beside.Shop, beside.Site{Group: "ledger", Home: nodeA}))
		s.logOnceStarted()
		reboot(nodeA, nodeB)(s)
		s.Host(nodeA).Run(startPod)
	})
}

func reboot(host, survivor string) func(*scene) {
	return func(s *scene) {
		s.movesTo(survivor, func() { s.Must(s.Reboot(s.Ctx, host)) })
	}
}

func powerOffAll(s *scene) {
	var all errgroup.Group
	for _, host := range s.Hosts {
		all.Go(func() error { return s.PowerOff(s.Ctx, host) })
	}
	s.Must(all.Wait())
	s.PowerOn(s.Hosts...)
}

func cordon(s *scene) {
	admin := s.Admin()
	host := &unstructured.Unstructured{}
	host.SetAPIVersion("v1")
	host.SetKind("Node")
	host.SetName(nodeA)
	s.Must(admin.Create(s.Ctx, host))
	s.patchSpec(admin, host, nodeA, `{"unschedulable":true}`)
	time.Sleep(timing.CordonInterval + e2etest.Allowance)
	n := s.Node(nodeA)
	if n.Status.State != v1alpha1.NodeUp {
		s.Errorf("without drainOnCordon a cordoned node is %s", n.Status.State)
	}
	s.movesTo(nodeB, func() { s.patchCluster(`{"drainOnCordon":true}`) })
	s.patchSpec(admin, host, nodeA, `{"unschedulable":false}`)
}
