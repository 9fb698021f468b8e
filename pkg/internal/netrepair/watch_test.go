package netrepair_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/addressguard/netpair"
	"github.com/quorate/quorate/pkg/internal/netrepair"
	"github.com/quorate/quorate/pkg/internal/netrepair/repairtest"
)

func TestMain(m *testing.M) { netpair.Main(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestWatch(t *testing.T) {
	need.Test(t, need.Network, need.Programs("nft"))
	netpair.New(t)
	tables, err := netrepair.Open(true)
	must(t, err)
	defer func() { must(t, tables.Close()) }()
	changes := make(chan netrepair.Change)
	must(t, tables.Watch(t.Context(), func(c netrepair.Change) { changes <- c }))
	next := func() (c netrepair.Change) {
		select {
		case c = <-changes:
		case <-time.After(20 * time.Second):
			t.Fatal("no change was reported")
		}
		return c
	}
	table := &nftables.Table{Name: "quorate-a", Family: nftables.TableFamilyINet}
	err = tables.Apply(func(c *nftables.Conn) error {
		for range 2000 { // more errors than the socket holds
			c.DelTable(table)
		}
		return nil
	})
	if !errors.Is(err, unix.ENOENT) {
		t.Fatalf("deleting a missing table: %v", err)
	}
	must(t, tables.Apply(func(c *nftables.Conn) error { c.AddTable(table); return nil }))
	other, err := netrepair.Open(true)
	must(t, err)
	must(t, other.Apply(func(c *nftables.Conn) error { netrepair.Delete(c, table); c.AddTable(table); return nil }))
	must(t, other.Close())
	must(t, repairtest.Shell("nft add table inet theirs; nft flush ruleset"))
	// The watcher now waits for us, so this overflows its socket.
	must(t, repairtest.Shell(`{ echo 'add table ip t; add chain ip t c'; seq -f 'add rule ip t c tcp dport %g drop' 20000; } | nft -f -`))
	if c := next(); c.Program != "nft" || !slices.Equal(c.Tables, []string{table.Name}) {
		t.Errorf("first change: %+v, want the flush", c)
	}
	if c := next(); !c.Missed {
		t.Errorf("second change: %+v, want the overflow", c)
	}
	must(t, repairtest.Shell("nft add table ip quorate-b"))
	if c := next(); !slices.Equal(c.Tables, []string{"quorate-b"}) {
		t.Errorf("after the overflow: %+v", c)
	}
}
