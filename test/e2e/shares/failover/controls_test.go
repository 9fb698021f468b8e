package failover

import (
	"context"
	"strings"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
)

// The controls show that each check can fail. Without them, a lab that lost nothing or a client that answered from its cache would pass.

// controlLoss requires that the same power cuts lost writes that smbd acknowledged without flushing them.
func (cl *clients) controlLoss(c *e2etest.Test) {
	numbers := cl.control.acknowledged(cl.disruptions)
	lost := cl.control.lost(ownerRoot(c), numbers)
	c.Logf("with sync: OnFlush, %d of %d acknowledged writes are lost", len(lost), len(numbers))
	if len(lost) == 0 {
		c.Error("the power cuts lost no unflushed write, so they prove nothing")
	}
}

// controlLocks requires that it was the holders' locks that refused the rivals.
func (cl *clients) controlLocks(c *e2etest.Test) {
	ctx, cancel := context.WithTimeout(c.Ctx, fileserver.Timeout)
	defer cancel()
	for _, w := range cl.writers {
		w.Stop()
	}
	for _, l := range cl.locks {
		l.asking.Stop()
		c.Must(l.holder.Unlock(ctx))
		if granted, err := l.rival.TryLock(ctx); !granted {
			c.Errorf("%s is refused although the lock was released: %v", l.asking.Name, err)
		}
	}
}

// controlStaleHandle replaces an open file on the server. After a move, which closes the server's descriptor, a write must fail.
func (cl *clients) controlStaleHandle(c *e2etest.Test) {
	ctx, cancel := context.WithTimeout(c.Ctx, 2*fileserver.Timeout)
	defer cancel()
	file, err := cl.modern41.Open(ctx, "replaced")
	c.Must(err)
	c.Must(file.Write(ctx, 0, []byte("before")))
	_, err = servers.OnOwner(ctx, modern, "sh", "-ec", `cp -p "$0" "$0.new"; mv "$0.new" "$0"`, modern.Path("nfs/replaced"))
	c.Must(err)
	c.Move(modern.Name, otherOwner(commonOwner(c)))
	writeErr := file.Write(ctx, 0, []byte("after"))
	if writeErr == nil {
		c.Fatal("a write to the replaced file succeeded")
	}
	// If the kernel meets the stale handle while it reclaims the file, it logs ESTALE (116) and gives the program EIO.
	log, err := cl.guest.Run(ctx, "dmesg")
	c.Must(err)
	if !staleHandle.MatchString(writeErr.Error()) && !strings.Contains(log, "/replaced, error = -116") {
		c.Errorf("writing to the replaced file: got %v, want a stale handle", writeErr)
	}
}
