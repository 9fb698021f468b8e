package adopt

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/proc"
)

// heldDescriptor is the holder's descriptor for the disk's root directory.
const heldDescriptor = 3

// pinnedDisk is a mounted disk that a child process holds open. If the group leaves, the agent kills the disk's users,
// and this process must survive to start the original again. The child's id is not reused before release.
type pinnedDisk struct {
	holder *os.Process
	// path leads to the disk or nowhere, but never to the bare mount point.
	path string
}

func pinDisk(mountPoint string) (*pinnedDisk, error) {
	root, err := os.Open(mountPoint)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	var own, parent unix.Stat_t
	err = errors.Join(unix.Fstat(int(root.Fd()), &own), unix.Stat(filepath.Dir(mountPoint), &parent))
	if err != nil || own.Dev == parent.Dev {
		return nil, errors.Join(err, fmt.Errorf("the disk is not mounted on %s", mountPoint))
	}
	untilOurExit := []string{"--follow", "--pid", strconv.Itoa(os.Getpid()), os.DevNull}
	holder, err := proc.Start(proc.Command{Path: "tail", Args: untilOurExit, ExtraFiles: []*os.File{root}})
	if err != nil {
		return nil, err
	}
	return &pinnedDisk{holder: holder, path: fmt.Sprintf("/proc/%d/fd/%d", holder.Pid, heldDescriptor)}, nil
}

func (d *pinnedDisk) release() {
	_ = d.holder.Kill() // the agent may have done so
	_, _ = d.holder.Wait()
}

// flush makes all writes durable, and fails if any has failed since pinDisk.
func (d *pinnedDisk) flush(ctx context.Context) error {
	if err := runTool(ctx, "sync", "--file-system", d.path); err != nil {
		return err
	}
	// The tool has done the slow part. Its new descriptor misses a writeback error that another process has already
	// seen, so the holder's descriptor has to confirm the result.
	root, err := proc.Borrow(d.holder.Pid, heldDescriptor)
	if err != nil {
		return err
	}
	defer root.Close()
	return os.NewSyscallError("syncfs", unix.Syncfs(int(root.Fd())))
}
