package failover

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/fileserver"
)

// The controls show that each check can fail. Without them, a lab that lost nothing or a client that answered from its cache would pass.

// controlLoss requires that the same power cuts lost writes that smbd acknowledged without flushing them.
func (c *clients) controlLoss(t *testing.T, ctx context.Context) {
	numbers := c.control.acknowledged(c.disruptions)
	lost := c.control.lost(ownerRoot(t, ctx), numbers)
	t.Logf("with sync: OnFlush, %d of %d acknowledged writes are lost", len(lost), len(numbers))
	if len(lost) == 0 {
		t.Error("the power cuts lost no unflushed write, so they prove nothing")
	}
}

// controlLocks requires that it was the holders' locks that refused the rivals.
func (c *clients) controlLocks(t *testing.T, ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, fileserver.Timeout)
	defer cancel()
	for _, w := range c.writers {
		w.Stop()
	}
	for _, l := range c.locks {
		l.asking.Stop()
		must(t, l.holder.Unlock(ctx))
		if granted, err := l.rival.TryLock(ctx); !granted {
			t.Errorf("%s is refused although the lock was released: %v", l.asking.Name, err)
		}
	}
}

// controlStaleHandle replaces an open file on the server. After a move, which closes the server's descriptor, a write must fail.
func (c *clients) controlStaleHandle(t *testing.T, ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*fileserver.Timeout)
	defer cancel()
	file, err := c.modern41.Open(ctx, "replaced")
	must(t, err)
	must(t, file.Write(ctx, 0, []byte("before")))
	_, err = servers.OnOwner(ctx, modern, "sh", "-ec", `cp -p "$0" "$0.new"; mv "$0.new" "$0"`, modern.Path("nfs/replaced"))
	must(t, err)
	must(t, bed.Cluster.Move(ctx, fileserver.Timeout, modern.Name, otherOwner(commonOwner(t, ctx))))
	writeErr := file.Write(ctx, 0, []byte("after"))
	if writeErr == nil {
		t.Fatal("a write to the replaced file succeeded")
	}
	// If the kernel meets the stale handle while it reclaims the file, it logs ESTALE (116) and gives the program EIO.
	log, err := c.guest.Run(ctx, "dmesg")
	must(t, err)
	if !staleHandle.MatchString(writeErr.Error()) && !strings.Contains(log, "/replaced, error = -116") {
		t.Errorf("writing to the replaced file: got %v, want a stale handle", writeErr)
	}
}
