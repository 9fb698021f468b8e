package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/moby/sys/mountinfo"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// ownMountsVariable is set once Start runs in a mount namespace of its own.
const ownMountsVariable = "QUORATE_OWN_MOUNTS"

var errDiskTaken = errors.New("the cluster has taken the disk")

// Start runs the control plane without an assignment, until the cluster starts its group.
func Start(ctx context.Context, out io.Writer) error {
	m, err := readMember()
	if err != nil {
		return err
	}
	api, err := connect()
	if err != nil {
		return err
	}
	if api.answers(ctx) {
		return errors.New("the API is already running")
	}
	unlock, err := server.LockData(ctx, 10*time.Second)
	if err != nil {
		return err
	}
	defer unlock()
	err = withData(ctx, m.Node, func(ctx context.Context, onDisk bool) error {
		say(out, "Starting the API on this host. Use `quorate status` in another terminal to find out why the cluster does not.")
		return standIn(ctx, &server.Server{Node: m.Node, OnDisk: onDisk, Seen: seenPosition, SavedKeys: savedKeys})
	})
	if err != nil && !errors.Is(err, errDiskTaken) {
		return err
	}
	say(out, "The cluster has taken over.")
	return nil
}

// withData calls serve while this host has the only access to the current data.
func withData(ctx context.Context, node string, serve func(ctx context.Context, onDisk bool) error) error {
	local := datadir.Default.Local().Exists()
	file, err := hostCopy(ctx)
	if err != nil {
		if local { // the loss of the copy may be why the group does not start
			return serve(ctx, false)
		}
		return err
	}
	pinned, disk := pinOf(resourceOf(file, objects.ServerResource)), resourceOf(file, objects.DiskResource)
	mounted, _ := mountinfo.Mounted(datadir.Default.Mount())
	switch {
	case pinned == node && (local || disk == nil):
		return serve(ctx, false)
	case disk == nil:
		return fmt.Errorf("the API's data is on %s: run this command there, or `quorate control-plane rebuild` if that host is lost", pinned)
	case mounted: // by the agent, which fences it
		return serve(ctx, true)
	case disk.Spec.Type == v1alpha1.TypeReplicatedDisk:
		return errors.New("only the agents can tell which copy of the replicated disk is current: fix what `quorate-agent status` reports, " +
			"or run `quorate control-plane rebuild`")
	case os.Getenv(ownMountsVariable) == "":
		// The agent would unmount the disk as a stray copy. The namespace also ends the mount if this process is killed.
		args := []string{"unshare", "--mount", "--propagation=slave", objects.Program, "control-plane", "start"}
		return syscall.Exec("/usr/bin/unshare", args, append(os.Environ(), ownMountsVariable+"=1"))
	}
	verify, err := reserve(ctx, file, node, diskOf(disk))
	if err != nil {
		return err
	}
	err = whileReserved(ctx, diskOf(disk), verify, func(ctx context.Context) error { return serve(ctx, true) })
	// This host's agent kills the users of a disk before it reserves it, so a failure may be the start of a takeover.
	taken := func(context.Context) (bool, error) { return errors.Is(verify(), errDiskTaken), nil }
	if wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, 15*time.Second, true, taken) == nil {
		return errDiskTaken
	}
	return err
}

// reserve takes the disk at the next epoch. The disk then rejects the former owner's writes, and later rejects ours when an agent
// takes it at a higher epoch (O7, O16). verify fails once that has happened, or quorum is lost.
func reserve(ctx context.Context, file *backup.File, node string, disk datadir.Disk) (verify func() error, err error) {
	hasQuorum := func() error {
		_, err := quorateMembers(ctx)
		return err
	}
	self := slices.IndexFunc(file.Nodes, func(n *v1alpha1.Node) bool { return n.Name == node })
	if self < 0 {
		return nil, fmt.Errorf("%s has been evicted: use another host", node)
	}
	id := model.NodeID(file.Nodes[self].Status.ID)
	cluster, clusterErr := reservation.ClusterNumber(file.Cluster.Status.ClusterID)
	device, deviceErr := openReservation(disk, fmt.Sprint("node-", id))
	if err := errors.Join(clusterErr, deviceErr, hasQuorum()); err != nil {
		return nil, err
	}
	status, err := device.ReadStatus(ctx)
	if err != nil {
		return nil, err
	}
	if !status.Enforced || status.Holder == 0 {
		return nil, fmt.Errorf("%s has no enforced reservation, so another host may be writing to it: run `quorate control-plane rebuild`", disk.Device)
	}
	var highest model.Epoch
	for _, key := range status.Keys {
		highest = max(highest, key.Epoch())
	}
	key, err := reservation.NewKey(cluster, id, highest+1)
	if err != nil {
		return nil, err
	}
	_, err = reservation.Acquire(ctx, device, key, hasQuorum)
	return func() error {
		status, err := device.ReadStatus(ctx)
		if err == nil && status.Holder != key {
			return errDiskTaken
		}
		return errors.Join(err, hasQuorum())
	}, err
}

func whileReserved(ctx context.Context, disk datadir.Disk, verify func() error, serve func(context.Context) error) error {
	if disk.Type == v1alpha1.TypeLoopbackDisk {
		// The agent takes this lock too. Two loop devices on one host would corrupt the file system.
		briefly, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		unlock, err := durable.Lock(briefly, disk.Device)
		if err != nil {
			return err
		}
		defer unlock()
	}
	mount := datadir.Default.Mount()
	if err := errors.Join(os.MkdirAll(mount, 0o700), run(ctx, "mount", "-t", "ext4", localPath(disk), mount)); err != nil {
		return err
	}
	defer func() { _ = filesystem.Unmount(context.WithoutCancel(ctx), mount) }()
	held, lose := context.WithCancelCause(ctx)
	defer lose(nil)
	go func() {
		for tick.Sleep(held, 250*time.Millisecond) == nil {
			if err := verify(); err != nil {
				lose(err)
			}
		}
	}()
	return serve(held)
}
