package filesystem

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
)

// checker is a program that looks for damage. Its verdict on an exit status is nil when the file system may be mounted; said is what
// it printed, name what an operator would call the disk.
type checker struct {
	command []string
	verdict func(code int, said, name string) error
}

// Checking is what a check needs to know.
type Checking struct {
	Policy v1alpha1.FsckPolicy
	Found  Finding
	// Device is what is checked; Name is how an operator names it, which may be another way to it.
	Device, Name string
	// MountPath and Options of the mount that is to come: a log that has to be replayed first is replayed there.
	MountPath string
	Options   []string
	// Report tells progress; it is called as long as the program reads or writes.
	Report func(format string, args ...any)
}

// Check checks the file system as the policy says, before it is mounted. Auto follows the file system's own word: ext4 is repaired as
// far as that is safe, XFS needs nothing. Force looks at all of it; damage that XFS has is told and never repaired.
func (t *Type) Check(ctx context.Context, c Checking) error {
	with := t.preen
	resumed := t.jobs.job(checkJob).Started()
	switch {
	case c.Policy == v1alpha1.FsckSkip:
		return nil
	case c.Policy == v1alpha1.FsckForce:
		c.Report("running a full file system check of %s", c.Name)
		if with = t.full; t.replay && !resumed {
			if err := t.replayLog(ctx, c); err != nil {
				return err
			}
		}
	case with != nil && (c.Found.Damaged || c.Found.Due || resumed):
		c.Report("checking %s", c.Name)
	default:
		return nil
	}
	code, said, err := t.jobs.run(ctx, checkJob, with.command, c.Device, c.Report)
	if err == nil {
		err = with.verdict(code, said, c.Name)
	}
	if _, damaged := errors.AsType[*damageError](err); damaged || err == nil {
		return err
	}
	return fmt.Errorf("%s %s: %w", strings.Join(with.command, " "), c.Device, err)
}

// replayLog mounts a file system once, so that its log is replayed.
func (t *Type) replayLog(ctx context.Context, c Checking) error {
	dir, err := mountPoint(c.MountPath)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	_, data := mountOptions(t.options, c.Options)
	if err := unix.Mount(c.Device, fdPath(int(dir.Fd())), t.name, unix.MS_NODEV|unix.MS_NOSUID|unix.MS_NOEXEC, data); err != nil {
		return t.withAdvice(c.Device, c.Name, fmt.Errorf("replaying the log of %s by mounting it on %s: %w", c.Name, c.MountPath, err))
	}
	return Unmount(ctx, c.MountPath)
}

// damageError says that a file system needs a repair by hand. The command comes first, because status shortens long messages. Only
// the host that holds the disk may write to it.
type damageError struct {
	command string
	cause   error
}

func (e *damageError) Error() string {
	return fmt.Sprintf("run %s on the node where it failed, while the resource's desiredState is Offline, or restore a backup: %v", e.command, e.cause)
}

func (e *damageError) Unwrap() error { return e.cause }

// e2fsckVerdict goes by the exit status of e2fsck(8), which is a sum: 1 repaired, 2 repaired and a mounted file system must be mounted
// anew, which this one is not, 4 errors are left, 8 could not work, 16 wrong usage, 32 cancelled, 128 a library is missing.
func e2fsckVerdict(code int, said, name string) error {
	const repaired, left, failed = 1 | 2, 4, 8
	switch {
	case code&^repaired == 0:
		return nil
	case code&left != 0:
		return &damageError{"e2fsck -f " + name,
			fmt.Errorf("the file system has errors that are not safe to repair automatically (exit status %d: %s)", code, finding(said))}
	case code&failed != 0:
		return fmt.Errorf("the check could not run (exit status %d: %s): the disk may be unresponsive, or its superblock is damaged; check the kernel "+
			"log and run e2fsck -n %s", code, finding(said), name)
	}
	return fmt.Errorf("exit status %d: %s", code, finding(said))
}

// xfsRepairVerdict goes by the exit status of xfs_repair(8) with -n: 1 when it has found damage.
func xfsRepairVerdict(code int, said, name string) error {
	switch code {
	case 0:
		return nil
	case 1:
		return &damageError{"xfs_repair " + name,
			fmt.Errorf("the file system is damaged (%s), and Quorate never repairs XFS automatically; fsck: Auto mounts it as it is", xfsFinding(said))}
	}
	return fmt.Errorf("exit status %d: %s", code, lastLine(said))
}

// finding is the last thing that e2fsck has said, but for its advice to run it by hand.
func finding(said string) string {
	var last string
	for line := range strings.Lines(said) {
		if line = strings.TrimSpace(line); line != "" && !strings.Contains(line, "RUN fsck MANUALLY") && !strings.HasPrefix(line, "(i.e.") {
			last = line
		}
	}
	return last
}

// xfsFinding is the first damage that xfs_repair -n has told of; its phases begin with words of their own, or with a dash.
func xfsFinding(said string) string {
	for line := range strings.Lines(said) {
		line = strings.TrimSpace(line)
		switch {
		case line == "", strings.HasPrefix(line, "Phase "), strings.HasPrefix(line, "- "), strings.HasPrefix(line, "No modify flag"):
		default:
			return line
		}
	}
	return lastLine(said)
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
