package fileserver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"net/rpc"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/test/internal/fileserver/remotefs"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
	"github.com/quorate/quorate/test/vm/machine"
)

const (
	guestProgram = "github.com/quorate/quorate/test/internal/fileserver/remotefs/serve"
	bootTimeout  = 5 * time.Minute
)

// Guest is an emulated machine on the lab's client network, with the kernel's NFS and CIFS clients.
type Guest struct {
	rpc    *rpc.Client
	cancel context.CancelFunc
	// ended is closed when qemu has exited; err then holds the reason.
	ended chan struct{}
	err   error
}

// StartGuest boots the guest of $QUORATE_BIN (default bin) with a free address in 10.77.2.0/24. It runs until Stop or the end of ctx.
func StartGuest(ctx context.Context, l *lab.Lab, address string) (*Guest, error) {
	image, err := machine.Find(cmp.Or(os.Getenv("QUORATE_BIN"), "bin"))
	if err != nil {
		return nil, err
	}
	prefix, err := netip.ParsePrefix(address + "/24")
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "quorate-guest-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "serve")
	build := exec.CommandContext(ctx, "go", "build", "-ldflags", "-s -w", "-o", program, guestProgram)
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("building the guest's program: %w: %s", err, out)
	}
	tap, err := l.Tap("lan")
	if err != nil {
		return nil, err
	}
	g := &Guest{ended: make(chan struct{})}
	ctx, g.cancel = context.WithCancel(ctx)
	go func() {
		defer close(g.ended)
		defer g.cancel()
		defer tap.Close()
		// NFS servers identify a client by its host name.
		result, err := machine.Run(ctx, machine.Spec{
			Dir: image, Files: map[string]string{"serve": program}, NICs: []machine.NIC{{Tap: tap, Address: prefix}}, Limit: time.Hour,
			Script: "hostname guest-" + address + "\nexec ./serve 2>/dev/console",
		})
		g.err = errors.Join(err, result.Err())
	}()
	if err := g.connect(ctx, l, address); err != nil {
		g.Stop()
		return nil, errors.Join(err, g.err)
	}
	return g, nil
}

func (g *Guest) connect(ctx context.Context, l *lab.Lab, address string) error {
	return observe.Wait(ctx, bootTimeout, "the guest answers", func(ctx context.Context) (bool, string, error) {
		conn, err := l.Dial(ctx, lab.Client, "tcp", net.JoinHostPort(address, remotefs.Port))
		if err == nil {
			g.rpc = rpc.NewClient(conn)
		}
		return err == nil, "", err
	})
}

// Stop cuts the guest's power.
func (g *Guest) Stop() {
	g.cancel()
	<-g.ended
	if g.rpc != nil {
		g.rpc.Close()
	}
}

// call returns when ctx ends, even if the system call in the guest still blocks.
func (g *Guest) call(ctx context.Context, method string, request remotefs.Request, reply any) error {
	select {
	case done := <-g.rpc.Go("FS."+method, request, reply, make(chan *rpc.Call, 1)).Done:
		return done.Error
	case <-g.ended:
		return fmt.Errorf("%s %s: %w", method, request.Path, cmp.Or(g.err, rpc.ErrShutdown))
	case <-ctx.Done():
		return fmt.Errorf("%s %s%v in the guest: %w", method, request.Path, request.Command, ctx.Err())
	}
}

// Run runs a command in the guest and returns its output.
func (g *Guest) Run(ctx context.Context, command ...string) (string, error) {
	out := new(string)
	if err := g.call(ctx, "Run", remotefs.Request{Command: command}, out); err != nil {
		return "", err
	}
	return *out, nil
}

// Mount is a share that the guest's kernel has mounted.
type Mount struct {
	guest *Guest
	dir   string
}

// MountNFS mounts an NFS share. The options name at least the version, as in "vers=4.1". The kernel is a separate client of the server
// for each version.
func (g *Guest) MountNFS(ctx context.Context, address, share, options string) (Mount, error) {
	return g.mount(ctx, "nfs", address+":/"+share, options)
}

// MountSMB mounts the share of an smbclient, with the kernel's default options.
func (g *Guest) MountSMB(ctx context.Context, c SMB) (Mount, error) {
	return g.mount(ctx, "cifs", "//"+c.Address+"/"+c.Share, "username="+c.User+",password="+c.Password)
}

func (g *Guest) mount(ctx context.Context, kind, source, options string) (Mount, error) {
	dir, err := g.Run(ctx, "sh", "-ec", `dir=$(mktemp -d /mnt/XXXXXX); mount -t "$0" -o "$1" "$2" "$dir" >&2; printf %s "$dir"`, kind, options, source)
	return Mount{guest: g, dir: dir}, err
}

// Put creates a file and syncs it.
func (m Mount) Put(ctx context.Context, name string, content []byte) error {
	return m.guest.call(ctx, "Put", remotefs.Request{Path: filepath.Join(m.dir, name), Data: content}, nil)
}

// File is a file that stays open in the guest.
type File struct {
	guest *Guest
	path  string
}

// Open opens or creates a file.
func (m Mount) Open(ctx context.Context, name string) (File, error) {
	f := File{guest: m.guest, path: filepath.Join(m.dir, name)}
	return f, f.guest.call(ctx, "Open", remotefs.Request{Path: f.path}, nil)
}

// Write writes at an offset and syncs the file.
func (f File) Write(ctx context.Context, offset int64, content []byte) error {
	return f.guest.call(ctx, "Write", remotefs.Request{Path: f.path, Offset: offset, Data: content}, nil)
}

// TryLock tries to lock the whole file, and returns false if another owner holds a lock.
func (f File) TryLock(ctx context.Context) (bool, error) {
	granted := new(bool)
	if err := f.guest.call(ctx, "TryLock", remotefs.Request{Path: f.path}, granted); err != nil {
		return false, err
	}
	return *granted, nil
}

// Unlock releases the file's lock.
func (f File) Unlock(ctx context.Context) error {
	return f.guest.call(ctx, "Unlock", remotefs.Request{Path: f.path}, nil)
}
