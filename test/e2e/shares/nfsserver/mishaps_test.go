package nfsserver

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// TestSlowRpcbind: Ganesha answers NFSv4 before it has registered NFSv3.
func TestSlowRpcbind(t *testing.T) {
	const socket, moved = "/run/rpcbind.sock", "/run/rpcbind.moved"
	must(t, os.Rename(socket, moved))
	defer os.Rename(moved, socket)
	relay, err := net.Listen("unix", socket)
	must(t, err)
	defer relay.Close()
	go func() {
		for {
			client, err := relay.Accept()
			if err != nil {
				return
			}
			time.Sleep(50 * time.Millisecond)
			if server, err := net.Dial("unix", moved); err == nil {
				go func() { io.Copy(client, server); client.Close() }()
				go func() { io.Copy(server, client); server.Close() }()
			}
		}
	}()
	g := newGroup(t, first)
	must(t, shares.Online(t.Context(), g.share("data")))
	must(t, g.put(3, "data/f"))
}

// TestNewSubdirectoryOnAFullDisk: its export id cannot be saved, which must not keep the other directories from being served.
func TestNewSubdirectoryOnAFullDisk(t *testing.T) {
	g, ctx := newGroup(t, first), t.Context()
	home, other := g.share("home", func(s *v1alpha1.FileShare) { s.Subdirectories = true }), g.share("other")
	g.together(shares.Online, home, other)
	must(t, errors.Join(shares.Maintain(ctx, home), shares.Maintain(ctx, other)))
	g.together(shares.Offline, home, other)
	mustRun(t, "sh", "-c", `cd "$0"; mkdir home/new late; for i in 1 2 3; do cat /dev/zero >>filler; sync -f .; done
		i=0; while [ $i -lt 10000 ] && echo >filler$i; do i=$((i+1)); done; sync -f .`, g.mount)

	g.together(shares.Online, home, other)
	must(t, g.list(3, "home"))
	wantError(t, shares.Maintain(ctx, home), "disk is full")
	wantError(t, shares.Online(ctx, g.share("late")), "disk is full")
	must(t, errors.Join(shares.Terminate(ctx, g.share("late")), shares.Offline(ctx, other), shares.IsAlive(ctx, home)))
	mustRun(t, "sh", "-ec", `rm "$0/filler"; sync -f "$0"`, g.mount)
	must(t, errors.Join(shares.Maintain(ctx, home), g.list(3, "new")))
}

// TestAddressIsMissingForAMoment: the IPAddress puts back an address that another program has removed.
func TestAddressIsMissingForAMoment(t *testing.T) {
	const address = "10.77.9.3"
	g := newGroup(t, address)
	mustRun(t, "ip", "address", "add", address, "dev", "lo")
	defer run("ip", "address", "del", address+"/32", "dev", "lo")
	share := g.share("data")
	g.together(shares.Online, share)
	server := g.processes()
	mustRun(t, "ip", "address", "del", address+"/32", "dev", "lo")
	err := shares.Maintain(t.Context(), share)
	mustRun(t, "ip", "address", "add", address, "dev", "lo")
	if now := g.processes(); err != nil || !slices.Equal(now, server) {
		t.Errorf("the server's processes changed from %v to %v: %v", server, now, err)
	}
}

// TestEarlierRefusalIsForgotten: a share that failed here in an earlier epoch is waited for like any other.
func TestEarlierRefusalIsForgotten(t *testing.T) {
	g := newGroup(t, first)
	a, b := g.share("a"), g.share("b")
	must(t, os.Symlink("a", g.mount+"/b"))
	wantError(t, shares.Online(t.Context(), b), "symbolic link")
	must(t, errors.Join(shares.Terminate(t.Context(), b), os.Remove(g.mount+"/b")))
	a.Epoch, b.Epoch = 2, 2
	g.together(shares.Online, a, b)
	if n := g.logged("Received SIGHUP"); n > 0 {
		t.Error("the server started without its second share")
	}
}
