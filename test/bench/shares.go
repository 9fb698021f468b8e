package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/observe"
)

const (
	shareDiskSize = 1 << 30
	shareSecret   = "users"
	// shareUser is also an account of every Debian machine, which the smbd that is started by hand needs.
	shareUser      = "daemon"
	sharePassword  = "for-the-benchmark-alone"
	subdirectories = 1000
)

var fileServer = fileserver.Group{Name: "files", Address: "10.77.2.131", Disk: 3}

// shareBench is a run of Shares.
type shareBench struct {
	*bench
	servers fileserver.Lab
}

// Shares measures a group with an SMB and an NFS share at default settings: failover, throughput and many shares. It also measures
// checkpoints.
func Shares(ctx context.Context, options Options) (err error) {
	options.Up.Hosts, options.Up.Manifests, options.Up.DiskSize = len(stockHosts), options.Samples, shareDiskSize
	options.Repetitions = max(options.Repetitions, 1)
	b := &shareBench{bench: &bench{Options: options}}
	type part struct {
		name    string
		measure func(context.Context) error
	}
	// Failover comes first: a libnfs client that has exited cannot reclaim, and would keep a later grace period from ending early.
	parts := slices.DeleteFunc([]part{
		{"failover", b.failover}, {"subdirectories", b.manyShares}, {"checkpoint", b.checkpoint}, {"throughput", b.throughput},
	}, func(p part) bool { return b.Only != "" && b.Only != p.name })
	if len(parts) == 0 {
		return fmt.Errorf("--only %s: with --shares, use failover, throughput, subdirectories or checkpoint", b.Only)
	}
	defer func() { err = errors.Join(err, b.stopLab()) }()
	if err := b.start(ctx); err != nil {
		return err
	}
	defer b.print()
	for _, p := range parts {
		fmt.Fprintln(b.Progress, "measuring", p.name)
		if err := p.measure(ctx); err != nil {
			// Not wrapped: quorate-lab would take a lab.ExitError for the result of its exec command, and print nothing.
			return errors.New(p.name + ": " + err.Error())
		}
	}
	return nil
}

func (b *shareBench) start(ctx context.Context) error {
	if err := b.startLab(ctx); err != nil {
		return err
	}
	b.servers = fileserver.Lab{Lab: b.lab, Cluster: b.cluster}
	if err := b.home(ctx); err != nil {
		return err
	}
	if err := b.servers.CreateSecret(ctx, shareSecret, map[string]string{shareUser: sharePassword}); err != nil {
		return err
	}
	if err := b.servers.Start(ctx, fileServer, shareDiskSize); err != nil {
		return err
	}
	return b.servers.Add(ctx, fileServer.SMBShare("smb", shareSecret), fileServer.Share("nfs", v1alpha1.ShareNFS))
}

func (b *shareBench) smb(address, share string) fileserver.SMB {
	return fileserver.SMB{Lab: b.lab, Address: address, Share: share, User: shareUser, Password: sharePassword}
}

func (b *shareBench) nfs(address, share string) fileserver.NFS {
	return fileserver.NFS{Lab: b.lab, Address: address, Share: share}
}

// failover times the first write of 4 KiB, with its fsync, that begins after a power cut and succeeds. The clients are the guest's
// kernel mounts with default options, so the times include their reconnection delays and the emulation's overhead.
func (b *shareBench) failover(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	guest, err := fileserver.StartGuest(ctx, b.lab, "10.77.2.240")
	if err != nil {
		return err
	}
	defer guest.Stop()
	smb, err := guest.MountSMB(ctx, b.smb(fileServer.Address, "smb"))
	if err != nil {
		return err
	}
	nfs, err := guest.MountNFS(ctx, fileServer.Address, "nfs", "vers=4.1")
	if err != nil {
		return err
	}
	smbWriters, smbErr := startWriters(ctx, smb, "SMB", "3 s", "3 s")
	nfsWriters, nfsErr := startWriters(ctx, nfs, "NFSv4.1", "3 s", "8 s")
	if err := errors.Join(smbErr, nfsErr); err != nil {
		return err
	}
	for range b.Repetitions {
		if err := b.cutUnder(ctx, append(smbWriters, nfsWriters...), ""); err != nil {
			return err
		}
	}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"fileShare":{"nfs":{"endGraceWithPtrace":true}}}}`))
	if err := b.cluster.Patch(ctx, fileServer.Share("nfs", v1alpha1.ShareNFS), patch); err != nil {
		return err
	}
	for range b.Repetitions {
		if err := b.cutUnder(ctx, nfsWriters, ", endGraceWithPtrace"); err != nil {
			return err
		}
	}
	return nil
}

// timedWriter is a client that writes until its context ends. Its name is its row of the table.
type timedWriter struct {
	*fileserver.Loop
	budget string
}

func startWriters(ctx context.Context, m fileserver.Mount, protocol, openBudget, newBudget string) ([]timedWriter, error) {
	file, err := m.Open(ctx, "open")
	if err != nil {
		return nil, err
	}
	const pause = 50 * time.Millisecond
	block := make([]byte, 4096)
	return []timedWriter{
		{fileserver.Repeat(ctx, "power cut to the next write: "+protocol+", open file", pause, func(ctx context.Context, _ int) error {
			return file.Write(ctx, 0, block)
		}), openBudget},
		{fileserver.Repeat(ctx, "power cut to the next write: "+protocol+", new file", pause, func(ctx context.Context, n int) error {
			return m.Put(ctx, fmt.Sprint("new-", n), block)
		}), newBudget},
	}, nil
}

func (b *shareBench) cutUnder(ctx context.Context, writers []timedWriter, variant string) error {
	for _, w := range writers {
		if _, err := w.SuccessAfter(ctx, time.Now()); err != nil {
			return err
		}
	}
	owner, err := b.servers.Owner(ctx, fileServer)
	if err != nil {
		return err
	}
	time.Sleep(settle + rand.N(time.Second))
	report, err := b.lab.Kill(ctx, owner)
	if err != nil {
		return err
	}
	dead := time.Now()
	for _, w := range writers {
		success, err := w.SuccessAfter(ctx, dead)
		if err != nil {
			return err
		}
		b.add(w.Name+variant, w.budget, success.Ended.Sub(report.Cut.Wall))
	}
	return b.home(ctx)
}

// manyShares times a share with 1,000 subdirectories, from the creation of its Resource until it is online and a client has listed the
// last subdirectory's share.
func (b *shareBench) manyShares(ctx context.Context) error {
	last := fmt.Sprint("home", subdirectories)
	script := fmt.Sprintf(`mkdir -p "$0"; cd "$0"; seq -f home%%g %d | xargs mkdir -m 777; sync -f .`, subdirectories)
	if _, err := b.servers.OnOwner(ctx, fileServer, "sh", "-ec", script, fileServer.Path("people")); err != nil {
		return err
	}
	for range b.Repetitions {
		if err := b.timeShare(ctx, fileServer.SMBShare("people", shareSecret), func(ctx context.Context) (string, error) {
			return b.smb(fileServer.Address, last).Run(ctx, "ls")
		}); err != nil {
			return err
		}
		if err := b.timeShare(ctx, fileServer.Share("people", v1alpha1.ShareNFS), func(ctx context.Context) (string, error) {
			return b.nfs(fileServer.Address, last).List(ctx, "")
		}); err != nil {
			return err
		}
	}
	return nil
}

func (b *shareBench) timeShare(ctx context.Context, r *v1alpha1.Resource, list func(context.Context) (string, error)) error {
	r.Spec.FileShare.Subdirectories = true
	began := time.Now()
	if err := b.servers.Add(ctx, r); err != nil {
		return err
	}
	if err := observe.Wait(ctx, recovery, "the last share answers", func(ctx context.Context) (bool, string, error) {
		out, err := list(ctx)
		return err == nil, out, err
	}); err != nil {
		return err
	}
	b.add(fmt.Sprintf("1,000 subdirectory shares online: %s", r.Spec.FileShare.Protocol), "2 s", time.Since(began))
	return b.servers.Remove(ctx, r)
}
