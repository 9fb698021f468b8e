package e2e

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// longFaults reports whether the faults of this file have their full length and load.
func longFaults() bool { return e2etest.Full() && os.Getenv("QUORATE_SHORT_FAULTS") == "" }

// longer is the time that a misfortune lasts.
func longer(short, long time.Duration) time.Duration {
	if longFaults() {
		return long
	}
	return short
}

// views are the views of all hosts by the words of their agents, to compare.
func views(c *e2etest.Test) string {
	c.Helper()
	var all []string
	for _, host := range hosts {
		s := c.Agent(host)
		all = append(all, fmt.Sprintf("%s %s %v", host, s.View, s.Members))
	}
	return strings.Join(all, "\n")
}

// calm starts to watch what must not change; the function that it returns ends that, and judges if it is fair to do so.
func calm(c *e2etest.Test) func(fair bool) {
	c.Helper()
	seen, assigned := views(c), epochs(c)
	a, b := c.Watch(shop), c.Watch(news)
	return func(fair bool) {
		c.Helper()
		if !fair {
			stop(c.T, a)
			stop(c.T, b)
			return
		}
		stayed(c.T, shop, a)
		stayed(c.T, news, b)
		if now := views(c); now != seen {
			c.Errorf("the view has changed. Before:\n%s\nafter:\n%s", seen, now)
		}
		if now := epochs(c); now != assigned {
			c.Errorf("moved: %s before, %s after", assigned, now)
		}
	}
}

// stayed wants every answer from the site's home. Clients may wait: they and the application share the CPU with whatever else there is.
func stayed(t *testing.T, s site, p *lab.Probe) {
	t.Helper()
	report := stop(t, p)
	for _, o := range report.Outages {
		if o.HostBefore != s.Home || o.HostAfter != s.Home || !o.Ended {
			t.Errorf("%s was answered by %s, then, %s later, by %q: %+v", s.Group, o.HostBefore, o.Length, o.HostAfter, o)
		}
	}
	if report.LastHost != s.Home {
		t.Errorf("%s is answered by %s", s.Group, report.LastHost)
	}
}

// hog keeps every CPU of the machine busy from all hosts, until the test ends. In `make test` two loops a host: with more, on a machine
// that is slow for other reasons, the API server and the clients are starved, and it is them that the test would judge.
func hog(c *e2etest.Test) {
	c.Helper()
	loops := "1 2"
	if longFaults() {
		loops = "1 2 3 4"
	}
	script := "for i in " + loops + "; do timeout 120 sh -c 'while :; do :; done' & done; wait"
	var running sync.WaitGroup
	for _, host := range hosts {
		running.Go(func() { _, _ = c.Host(host).Try(script) }) // the cleanup kills it
	}
	c.Defer(func(c *e2etest.Test) {
		for _, host := range hosts {
			c.Host(host).Exec("pkill", "-f", "[w]hile :; do :")
		}
		running.Wait()
	})
}

// Every host is busy with something else on all of its CPUs: no heartbeat is missed for long, and nothing moves.
func TestBusyHosts(t *testing.T) {
	c := bed.Begin(t)
	judge := calm(c)
	hog(c)
	time.Sleep(longer(8*time.Second, time.Minute))
	judge(true)
}

// The heartbeat key is replaced while all hosts are busy: each datagram is accepted by whoever gets it, and the view stays.
func TestKeyRotationUnderLoad(t *testing.T) {
	c := bed.Begin(t)
	judge := calm(c)
	hog(c)
	refused := func() map[string]uint64 {
		all := map[string]uint64{}
		for _, host := range hosts {
			for what, n := range c.Agent(host).Heartbeat {
				if strings.HasPrefix(what, "dropped") && what != "droppedLate" {
					all[host+" "+what] = n
				}
			}
		}
		return all
	}
	before := refused()
	old := c.Agent("node-a").Keys[0]
	var secret corev1.Secret
	c.Must(c.Cluster.Get(c.Ctx, client.ObjectKey{Namespace: v1alpha1.SystemNamespace, Name: "demo-heartbeat-key"}, &secret))
	key := make([]byte, 32)
	_, err := rand.Read(key)
	c.Must(err)
	unchanged := client.MergeFrom(secret.DeepCopy())
	secret.Data["key"] = key
	c.Must(c.Cluster.Patch(c.Ctx, &secret, unchanged))
	c.Await("all Nodes show the new key first", func(ctx context.Context) (bool, string, error) {
		var first []string
		for _, host := range hosts {
			n, err := c.Cluster.Node(ctx, host)
			if err != nil {
				return false, "", err
			}
			if n.Status.Agent == nil || len(n.Status.Agent.HeartbeatKeys) == 0 {
				return false, host + " shows none", nil
			}
			first = append(first, n.Status.Agent.HeartbeatKeys[0])
		}
		return first[0] != old && len(slices.Compact(first)) == 1, fmt.Sprint(first), nil
	})
	time.Sleep(2 * time.Second)
	for what, n := range refused() {
		if n != before[what] {
			t.Errorf("%s: %d datagrams more than before the rotation", what, n-before[what])
		}
	}
	judge(true)
}

// Three of ten packets between hosts are lost on all networks. Each datagram goes over two networks and four are sent within the
// time after which a peer is silent, so a change of view is rare (one in forty runs); when there is one, the cluster stays quorate.
func TestLossOnAllLinks(t *testing.T) {
	c := bed.Begin(t)
	seen, assigned := views(c), epochs(c)
	a, b := c.Watch(shop), c.Watch(news)
	for i, host := range hosts {
		for _, other := range hosts[i+1:] {
			c.Must(c.Degrade(c.Ctx, lab.Link{A: host, B: other}, 300))
		}
	}
	changes := 0
	for end := time.Now().Add(longer(10*time.Second, time.Minute)); time.Now().Before(end); time.Sleep(time.Second) {
		acting := 0
		for _, host := range hosts {
			if c.Agent(host).Acting {
				acting++
			}
		}
		if acting < 2 {
			t.Fatalf("%d of 3 hosts act: quorum is lost", acting)
		}
		if now := views(c); now != seen {
			t.Logf("another view:\n%s", now)
			changes, seen = changes+1, now
		}
	}
	if links := lossy(c); links < 6 {
		t.Errorf("%d links of 12 show a loss: they are not as bad as the test wants them", links)
	}
	if changes > 0 {
		stop(t, a)
		stop(t, b)
	} else {
		stayed(t, shop, a)
		stayed(t, news, b)
		if now := epochs(c); now != assigned {
			t.Errorf("moved without a change of view: %s before, %s after", assigned, now)
		}
	}
	c.Must(c.HealAll(c.Ctx))
	for _, s := range []site{shop, news} {
		c.AwaitOnline(s.Group, s.Home)
		oneInstance(c, s)
	}
}

// lossy is how many links between hosts show a loss among their last datagrams.
func lossy(c *e2etest.Test) (links int) {
	c.Helper()
	for _, host := range hosts {
		for _, l := range c.Agent(host).Links {
			c.Logf("%s hears %s on %s: loss %s", host, l.Node, l.Network, l.RecentLoss)
			if !strings.HasPrefix(l.RecentLoss, "0") {
				links++
			}
		}
	}
	return links
}

// All networks of a host go away again and again for less than the time after which it is silent: nothing moves, and few words are
// made about it. Then they go away for longer each time: its group is elsewhere at the end, and was never in two places.
func TestFlappingNetworks(t *testing.T) {
	c := bed.Begin(t)
	judge := calm(c)
	link := lab.Link{A: "node-a", B: "all"}
	flap := func(down, up time.Duration) (lasted time.Duration) {
		began := time.Now()
		c.Must(c.Cut(c.Ctx, link))
		time.Sleep(down)
		c.Must(c.Heal(c.Ctx, link))
		lasted = time.Since(began)
		time.Sleep(up)
		return lasted
	}
	var longest time.Duration
	for end := time.Now().Add(longer(5*time.Second, 30*time.Second)); time.Now().Before(end); {
		// No multiple of the interval, and far enough apart that two messages in a row get through: otherwise each cut might hit every
		// second message of both sides, and no lease lasts over that.
		longest = max(longest, flap(100*time.Millisecond, 1170*time.Millisecond))
	}
	// A lease of T counts from when the message was sent that the grant answers: an interval ago, when the grant comes. The next grant is
	// lost an interval later, and the first after the cut may come an interval after its end. So it may last T less three intervals.
	fair := longest < 250*time.Millisecond
	if !fair {
		t.Logf("the machine is so busy that a cut lasted %s: what follows from it is not judged", longest)
	}
	judge(fair)
	for range 3 {
		flap(1600*time.Millisecond, 700*time.Millisecond)
	}
	c.AwaitUp("node-a")
	for _, s := range []site{shop, news} {
		c.AwaitOnline(s.Group, s.Home)
		host, _ := oneInstance(c, s)
		if v := c.Ask(s); v.Host != host {
			t.Errorf("%s is on %s and answered by %s", s.Group, host, v.Host)
		}
	}
}

// A host is frozen for long. Nothing of what it ran answers from it when it thaws, before it is in a view again; its group has gone
// on elsewhere.
func TestFrozenForLong(t *testing.T) {
	c := bed.Begin(t)
	count := c.Ask(shop).Count
	c.Must(c.Freeze(c.Ctx, "node-a"))
	frozen := time.Now()
	movedFrom(c, shop, "node-a")
	for time.Since(frozen) < longer(12*time.Second, 30*time.Second) {
		v := c.Ask(shop)
		if v.Host == "node-a" || v.Count <= count {
			t.Fatalf("answer %+v after %d visits", v, count)
		}
		count = v.Count
		time.Sleep(200 * time.Millisecond)
	}
	c.Must(c.Thaw(c.Ctx, "node-a"))
	// Until the thawed host has rejoined and the failback begins, the other host answers every request. The failback is a
	// planned move, so it may interrupt the request that is in flight.
	for end := time.Now().Add(recovery); ; time.Sleep(5 * time.Millisecond) {
		v, failed := c.Visit(c.Ctx, shop)
		g := c.Group(shop.Group)
		assigned := g.Status.Assignment
		next := snapshot.Assignment(assigned).Successor()
		givenBack := assigned.Node == "node-a" || next != nil && next.Node == "node-a"
		if failed == nil && (v.Count <= count || v.Host == "node-a" && !givenBack) {
			t.Fatalf("answer %+v after %d visits, of a host that has just thawed; the group is assigned to %q", v, count, assigned.Node)
		}
		if assigned.Reason == string(model.ReasonFailback) {
			break
		}
		c.Must(failed)
		if time.Now().After(end) {
			t.Fatalf("no failback within %s of the thaw: %+v", recovery, assigned)
		}
		count = v.Count
	}
	c.AwaitUp("node-a")
	c.AwaitOnline(shop.Group, "node-a")
	oneInstance(c, shop)
	if v := c.Ask(shop); v.Count <= count {
		t.Errorf("visits were lost: %+v after %d", v, count)
	}
}
