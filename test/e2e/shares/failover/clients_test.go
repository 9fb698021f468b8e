package failover

import (
	"context"
	"errors"
	"time"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
)

const (
	guestAddress = "10.77.2.240"
	// commandTimeout ends a smbclient or nfs-cp that waits for a reply from a dead server.
	commandTimeout = 15 * time.Second
)

// clients are all clients of both groups. They share every disruption.
type clients struct {
	writers []*writer
	locks   []*lock
	// control writes to a share that acknowledges unflushed writes, so power cuts must lose some of its records.
	control *writer
	// disruptions are the periods in which a server was being stopped.
	disruptions []period
	// guest has the kernel's mounts, of which modern41 is one.
	guest    *fileserver.Guest
	modern41 fileserver.Mount
}

// lock is a lock that one NFS client holds on the file that it writes, and that another client keeps asking for.
type lock struct {
	holder, rival fileserver.File
	// asking succeeds each time the rival is refused.
	asking *fileserver.Loop
}

var errGranted = errors.New("the second client was granted the lock")

func startClients(c *e2etest.Test) *clients {
	c.Helper()
	guest, err := fileserver.StartGuest(c.Ctx, c.Lab, guestAddress)
	c.Must(err)
	c.Cleanup(guest.Stop)
	mount := func(g fileserver.Group, options string) fileserver.Mount {
		m, err := guest.MountNFS(c.Ctx, g.Address, "nfs", options)
		c.Must(err)
		return m
	}
	modern41, modern42 := mount(modern, "vers=4.1"), mount(modern, "vers=4.2")
	legacy40, legacy41, legacy3 := mount(legacy, "vers=4.0"), mount(legacy, "vers=4.1"), mount(legacy, "vers=3,proto=tcp,mountproto=tcp,nolock")
	smb := fileserver.SMB{Lab: c.Lab, Address: modern.Address, Share: "smb", User: user, Password: password}
	cifs, err := guest.MountSMB(c.Ctx, smb)
	c.Must(err)

	cl := &clients{guest: guest, modern41: modern41}
	cl.addMount(c, "nfs4.1", blocking, modern.Path("nfs"), modern41, &modern42)
	cl.addMount(c, "nfs4.2", blocking, modern.Path("nfs"), modern42, &modern41)
	cl.addMount(c, "nfs4.0", blocking, legacy.Path("nfs"), legacy40, &legacy41)
	cl.addMount(c, "nfs3", blocking, legacy.Path("nfs"), legacy3, nil)
	cl.addMount(c, "cifs", retrying, modern.Path("smb"), cifs, nil)
	nfs4 := fileserver.NFS{Lab: c.Lab, Address: legacy.Address, Share: "nfs"}
	nfs3 := fileserver.NFS{Lab: c.Lab, Address: legacy.Address, Share: "nfs", Version: 3}
	cl.writers = append(cl.writers,
		runCommand(c, "smbclient", smb, &writer{kind: retrying, dir: modern.Path("smb")}),
		runCommand(c, "libnfs4.0", nfs4, &writer{kind: unconfirmed, dir: legacy.Path("nfs"), maxSize: fileserver.MaxNFS4Put}),
		runCommand(c, "libnfs3", nfs3, &writer{kind: unconfirmed, dir: legacy.Path("nfs")}))
	smb.Share = "cached"
	cl.control = runCommand(c, "control", smb, &writer{kind: retrying, dir: modern.Path("cached")})
	return cl
}

func repeat(c *e2etest.Test, name string, do func(context.Context, int) error) *fileserver.Loop {
	loop := fileserver.Repeat(c.Ctx, name, pause, do)
	c.Cleanup(loop.Stop)
	return loop
}

// addMount starts two writers on a mount: one creates files, and one appends to a file that stays open. With a rival, which is another
// client's mount of the share, the open file is also locked.
func (cl *clients) addMount(c *e2etest.Test, name string, k kind, dir string, m fileserver.Mount, rival *fileserver.Mount) {
	c.Helper()
	files, log := name+"-files", name+"-open"
	file, err := m.Open(c.Ctx, log)
	c.Must(err)
	if rival != nil {
		cl.addLock(c, log, file, *rival)
	}
	creator := &writer{kind: k, dir: dir}
	creator.Loop = repeat(c, files, func(ctx context.Context, n int) error {
		return m.Put(ctx, fileName(files, n), record(files, n, creator.fileSize(n)))
	})
	cl.writers = append(cl.writers, creator,
		&writer{kind: k, dir: dir, keepsOpen: true, Loop: repeat(c, log, func(ctx context.Context, n int) error {
			return file.Write(ctx, int64(n)*recordSize, record(log, n, recordSize))
		})})
}

func (cl *clients) addLock(c *e2etest.Test, name string, holder fileserver.File, m fileserver.Mount) {
	c.Helper()
	granted, err := holder.TryLock(c.Ctx)
	if !granted {
		c.Fatalf("%s: the first lock was not granted: %v", name, err)
	}
	rival, err := m.Open(c.Ctx, name)
	c.Must(err)
	asking := repeat(c, "the rival for the lock on "+name, func(ctx context.Context, _ int) error {
		granted, err := rival.TryLock(ctx)
		if granted {
			return errGranted
		}
		return err
	})
	cl.locks = append(cl.locks, &lock{holder: holder, rival: rival, asking: asking})
}

// commandClient runs one command, with its own connection, for each file.
type commandClient interface {
	Put(ctx context.Context, name string, content []byte) error
	Get(ctx context.Context, name string) ([]byte, error)
}

func runCommand(c *e2etest.Test, name string, client commandClient, w *writer) *writer {
	w.read = client.Get
	w.Loop = repeat(c, name, func(ctx context.Context, n int) error {
		ctx, cancel := context.WithTimeout(ctx, commandTimeout)
		defer cancel()
		return client.Put(ctx, fileName(name, n), record(name, n, w.fileSize(n)))
	})
	return w
}
