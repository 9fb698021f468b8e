package drbd

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/observe"
)

const (
	filesPort = 7789
	// hold is how long a stale replica is watched after the primary is declared down. It exceeds selfFence.timeout.
	hold = 20 * time.Second
)

// fault disturbs a mirrored disk, and undoes what it has done.
type fault struct {
	name string
	run  func(t *testing.T, c *clients, primary *guest)
}

func TestFaults(t *testing.T) {
	b := newBed(t)
	for _, g := range b.guests {
		g.powerOn(t, "")
	}
	b.kubectl(t, ledgerManifest, "apply", "-f", sample+"/20-files.yaml", "-f", "-")
	// Every power cut is a failover, and the default limit would stop the group.
	b.kubectl(t, "", "-n", "demo", "patch", "resourcegroup", "files", "--type=merge", "-p", `{"spec": {"failover": {"threshold": 100}}}`)
	b.mirrored(t, "files").sh(t, "chmod 777 /srv/quorate/files/data")
	share := fileserver.NFS{Lab: b.lab, Address: "10.77.2.190", Share: "data"}
	b.awaitGrace(t, "a client writes to the share", func(ctx context.Context) error { return share.Put(ctx, "letter", []byte("kept")) })

	c := b.startClients()
	defer c.stop()
	for _, f := range []fault{
		{"switchover", switchover},
		{"power cut of the primary", cutPrimary},
		{"power cut of the replica", cutReplica},
		{"partition", partition},
		{"stale replica", staleReplica},
		{"isolated primary", isolatePrimary},
		{"replication cut while the agent hangs", frozenWithoutAgent},
		{"power cut of both", cutBoth},
		{"power cut of the primary, twice", func(t *testing.T, c *clients, primary *guest) {
			t.Helper()
			cutPrimary(t, c, primary)
			cutPrimary(t, c, b.mirrored(t, "files"))
		}},
		{"power cut of a lone primary", cutLonePrimary},
	} {
		if !t.Run(f.name, func(t *testing.T) {
			primary := b.mirrored(t, "files")
			c.served(t, primary)
			f.run(t, c, primary)
			c.served(t, b.mirrored(t, "files"))
		}) {
			t.FailNow()
		}
	}
	primary := b.mirrored(t, "files")
	c.check(t, primary)
	var letter []byte
	b.awaitGrace(t, "a client reads from the share", func(ctx context.Context) (err error) {
		letter, err = share.Get(ctx, "letter")
		return err
	})
	if string(letter) != "kept" {
		t.Errorf("the share's file has %q", letter)
	}
	b.compareCopies(t)
}

// awaitGrace waits for the end of the NFS server's grace period.
func (b *bed) awaitGrace(t *testing.T, what string, try func(context.Context) error) {
	t.Helper()
	b.must(t, observe.Wait(b.ctx, limit, what, func(ctx context.Context) (bool, string, error) {
		time.Sleep(time.Second)
		err := try(ctx)
		return err == nil, "", err
	}))
}

// compareCopies checks that no unacknowledged block of a crashed primary has survived.
func (b *bed) compareCopies(t *testing.T) {
	t.Helper()
	b.kubectl(t, "", "quorate", "offline", "files")
	var sums [2]string
	for i, g := range b.guests {
		g.until(t, "! grep -q cs: /proc/drbd")
		sums[i] = g.sh(t, "head -c $((65536 * 1024 - 40 * 1024)) /dev/vdd | md5sum") // without the metadata
	}
	if sums[0] != sums[1] {
		t.Errorf("the copies differ: %v", sums)
	}
}

func switchover(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.kubectl(t, "", "quorate", "move", "files", primary.peer.name)
	c.served(t, primary.peer)
}

func cutPrimary(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.powerCut()
	c.served(t, primary.peer)
	primary.powerOn(t, "")
}

func cutReplica(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.peer.powerCut()
	c.served(t, primary)
	primary.peer.powerOn(t, "")
}

func cutBoth(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	go primary.peer.cut()
	primary.powerCut()
	primary.peer.powerCut()
	primary.powerOn(t, "")
	primary.peer.powerOn(t, "")
	c.served(t, primary, primary.peer)
}

// cutLonePrimary checks that the only node in sync comes back without its peer.
func cutLonePrimary(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.peer.powerCut()
	c.served(t, primary)
	primary.powerCut()
	primary.powerOn(t, "")
	c.served(t, primary)
	primary.peer.powerOn(t, "")
}

// partition leaves both sides with the witness, which chooses between them.
func partition(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.partition(t)
	c.served(t, primary, primary.peer)
	primary.heal(t)
}

// isolatePrimary makes the primary stop its group while I/O is frozen. It must manage without resetting itself.
func isolatePrimary(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.partition(t, apiServer)
	cut := time.Now()
	c.served(t, primary.peer)
	if acked := c.acked(primary, cut); len(acked) > 0 {
		t.Errorf("the isolated primary has acknowledged %v", acked)
	}
	primary.sh(t, "! grep -q /srv/quorate/files /proc/mounts")
	primary.heal(t)
}

// staleReplica is the hard case: replication is cut, the primary goes on alone and dies, and the replica must wait for it.
func staleReplica(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	replica := primary.peer
	primary.cutReplication(t, filesPort)
	c.served(t, primary)
	replica.reports(t, "files-disk", v1alpha1.InstanceReasonOutOfSync, primary.name)
	primary.powerCut()
	cut := time.Now()
	primary.must(t, primary.cluster.WaitNodes(primary.ctx, limit, v1alpha1.NodeDown, primary.name))
	time.Sleep(hold)
	replica.sh(t, "grep -q ro:Secondary/Unknown /proc/drbd")
	if acked := c.acked(replica, cut); len(acked) > 0 {
		t.Errorf("the stale replica has acknowledged %v", acked)
	}
	primary.powerOn(t, "")
	c.served(t, primary)
}

// frozenWithoutAgent checks that the kernel holds writes back by itself, until the guardian stops the group.
func frozenWithoutAgent(t *testing.T, c *clients, primary *guest) {
	t.Helper()
	primary.sh(t, fmt.Sprintf("kill -STOP $(cat /run/agent.pid); drbdsetup disconnect ipv4:10.77.1.%d:%d ipv4:10.77.1.%d:%[2]d --force",
		primary.number, filesPort, primary.peer.number))
	cut := time.Now()
	c.served(t, primary.peer)
	if acked := c.acked(primary, cut); len(acked) > 0 {
		t.Errorf("the primary has acknowledged %v alone", acked)
	}
	primary.sh(t, "kill -CONT $(cat /run/agent.pid)")
}
