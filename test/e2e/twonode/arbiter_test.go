package twonode

import (
	"context"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/enter"
)

const (
	arbiterProgram = "/opt/quorate/bin/quorate-arbiter"
	arbiterDir     = "/var/lib/quorate-arbiter"
	arbiterPID     = "$(cat /run/arbiter.pid)"
	// arbiterAddress is on the lab's client. The hosts reach it through a relay that can add latency.
	arbiterAddress = "127.0.0.1:3344"
)

// arbiter is the real server, and the cluster's witness until the test ends.
type arbiter struct {
	*e2etest.Test
	roundTrip atomic.Int64
	// command is what `quorate-arbiter add` has printed, without the program.
	command []string
}

func useArbiter(c *e2etest.Test) *arbiter {
	a := &arbiter{Test: c}
	machine := c.Host(lab.Client)
	address := a.relay(strings.TrimSpace(machine.Run(`ip -o -4 address | grep -o '10\.77\.2\.[0-9]*' | head -n 1`)))
	a.start()
	a.command = strings.Fields(machine.Run(arbiterProgram + " add demo --address " + address + " 2>/dev/null"))[1:]
	before := a.quorum().Spec
	c.Defer(func(c *e2etest.Test) {
		a.Test = c
		c.RepairLab()
		q := a.quorum()
		c.Edit(q, func() { q.Spec = before })
		for _, host := range hosts {
			c.Host(host).Eventually("! grep -q https://" + address + " /var/lib/quorate/cluster.json")
		}
		a.votes()
		c.Host(lab.Client).Run("kill " + arbiterPID + "; rm -r " + arbiterDir)
	})
	autonomous(c, true)
	a.configure("250ms")
	return a
}

func (a *arbiter) start() {
	a.Host(lab.Client).Run("setsid " + arbiterProgram + " serve --listen " + arbiterAddress + " >>/var/log/arbiter.log 2>&1 & echo $! >/run/arbiter.pid")
}

func (a *arbiter) configure(interval string) {
	a.Helper()
	out, code := a.TryQuorate(append(a.command, "--kubeconfig", a.AdminKubeconfig(), "--skip-check", "--interval", interval)...)
	if code != 0 || !strings.Contains(out, "has a vote") {
		a.Fatalf("exit code %d:\n%s", code, out)
	}
}

func (a *arbiter) quorum() *v1alpha1.QuorumConfig {
	q := &v1alpha1.QuorumConfig{}
	a.Must(a.Cluster.Get(a.Ctx, client.ObjectKey{Name: "demo"}, q))
	return q
}

func (a *arbiter) reports(what string, ok func(*v1alpha1.WitnessStatus) bool) (status *v1alpha1.WitnessStatus) {
	a.Helper()
	a.Await("the witness "+what, func(context.Context) (bool, string, error) {
		status = a.quorum().Status.Witness
		return ok(status), fmt.Sprintf("%+v", status), nil
	})
	return status
}

// votes waits until the witness works for both hosts, and returns its holder.
func (a *arbiter) votes() string {
	a.Helper()
	return a.reports("votes", func(s *v1alpha1.WitnessStatus) bool { return s.Votes && s.Holder != "" && s.Message == "" }).Holder
}

// relay forwards connections from a port of the lab's client to the arbiter, and returns its address.
func (a *arbiter) relay(ip string) string {
	pid, err := a.PID(lab.Client)
	a.Must(err)
	var listener net.Listener
	a.Must(enter.InNetwork(pid, func() (err error) {
		listener, err = net.Listen("tcp", ip+":0")
		return err
	}))
	a.Cleanup(func() { listener.Close() })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			far, err := bed.Dial(context.Background(), lab.Client, "tcp", arbiterAddress)
			if err != nil {
				near.Close()
				continue
			}
			go a.delay(far, near)
			go a.delay(near, far)
		}
	}()
	return listener.Addr().String()
}

// delay copies one direction of a connection, half a round trip late.
func (a *arbiter) delay(to io.WriteCloser, from io.Reader) {
	type chunk struct {
		data []byte
		due  time.Time
	}
	queue := make(chan chunk, 256)
	defer close(queue)
	go func() {
		defer to.Close()
		for c := range queue {
			time.Sleep(time.Until(c.due))
			to.Write(c.data)
		}
	}()
	for {
		data := make([]byte, 16<<10)
		n, err := from.Read(data)
		if err != nil {
			return
		}
		queue <- chunk{data[:n], time.Now().Add(time.Duration(a.roundTrip.Load() / 2))}
	}
}

// Without the API server, a host takes over by the arbiter's vote. The other then starts alone, from the journal on the arbiter.
func TestArbiterCarriesTheJournal(t *testing.T) {
	c := bed.Begin(t)
	a := useArbiter(c)
	journalOnTheWitness(c, a.votes())
	peak := c.Host(lab.Client).Run("grep VmHWM /proc/" + arbiterPID + "/status")
	t.Log(peak)
	if kiB, err := strconv.Atoi(strings.Fields(peak)[1]); err != nil || kiB<<10 > 20e6 {
		t.Error("the arbiter has used more than 20 MB")
	}
}

// A host that has missed a failover gets no quorum from a backup of the arbiter that has missed it too.
func TestArbiterRestoredFromBackup(t *testing.T) {
	c := bed.Begin(t)
	a, machine := useArbiter(c), c.Host(lab.Client)
	stale := a.votes()
	cl := watch(c)
	machine.Run("kill -9 " + arbiterPID)
	a.reports("has failed", func(s *v1alpha1.WitnessStatus) bool { return s.State == v1alpha1.WitnessFailed })
	machine.Run("cp -a $1 $1.backup", arbiterDir)
	a.start()
	a.votes()
	cl.quiet(c)

	cl = watch(c)
	c.PowerCut(stale)
	cl.servedBy(c, other(stale))
	c.PowerCut(other(stale))
	machine.Run("kill -9 "+arbiterPID+"; cp -a $1.backup/. $1; rm -r $1.backup", arbiterDir)
	a.start()
	c.PowerOn(stale)
	machine.Eventually("grep -q 'restored from a copy' /var/log/arbiter.log")
	for range 20 {
		time.Sleep(250 * time.Millisecond)
		if c.Agent(stale).Acting {
			t.Fatalf("%s has quorum with the restored arbiter", stale)
		}
	}
	c.PowerOn(other(stale))
	c.AwaitUp(hosts...)
	a.votes()
}

// The interval changes without disturbing clients, and an arbiter that is 500 ms away then decides a failover.
func TestArbiterAtADistance(t *testing.T) {
	c := bed.Begin(t)
	a := useArbiter(c)
	cl := watch(c)
	a.roundTrip.Store(int64(500 * time.Millisecond))
	a.configure("3s")
	cl.quiet(c)
	holder := a.votes()
	c.PowerCut(holder)
	cut := time.Now()
	for _, s := range sites {
		c.Served(s, holder)
	}
	t.Logf("both sites are served %s after the power cut", time.Since(cut))
}
