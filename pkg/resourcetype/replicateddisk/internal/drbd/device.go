package drbd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/resourcetype/internal/blockio"
)

// commandLimit allows for writing the bitmap of a large device.
const commandLimit = 2 * time.Minute

// The exit codes of drbdsetup and drbdmeta for a request that the kernel has refused, and for one that did not get through.
const exitRefused, exitFailed = 10, 20

// errNoResource is the kernel's answer to a question about an unknown resource. drbdsetup then exits with exitFailed too.
var errNoResource = errors.New("the kernel has no such resource")

// Tools are the programs that a Device runs.
func Tools() []string { return []string{"drbdadm", "drbdsetup", "drbdmeta"} }

// Device is one DRBD resource with one volume.
type Device struct {
	Name    string
	Minor   int32
	Backing string
	// Dir holds the configuration. Like the kernel's state, it must not survive a reboot.
	Dir string
}

// ErrMinorInUse says that the minor belongs to another DRBD resource.
var ErrMinorInUse = errors.New("the minor belongs to another DRBD resource")

// Path is the replicated block device.
func (d Device) Path() string { return "/dev/drbd" + d.minor() }

func (d Device) minor() string { return strconv.Itoa(int(d.Minor)) }

// LoadModule loads the kernel module.
func LoadModule(ctx context.Context) error {
	_, err := run(ctx, "DRBD module", "modprobe", "drbd")
	return err
}

// Status reads the device's state without starting a process. It fails with os.ErrNotExist if the module is not loaded.
func (d Device) Status() (Status, error) {
	proc, err := outside.ReadFile("/proc/drbd")
	if err != nil {
		return Status{}, err
	}
	s, err := ParseStatus(string(proc), d.Minor)
	if err != nil || !s.Exists {
		return s, err
	}
	config, err := outside.Readlink(d.registration())
	noLink := errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.EINVAL)
	switch {
	case err != nil && !noLink:
		return Status{}, err
	case filepath.Base(config) == d.Name+".conf":
		return s, nil
	}
	return Status{}, ErrMinorInUse
}

// registration is the link from a minor to its configuration, which drbdadm creates for the kernel's handlers.
func (d Device) registration() string { return "/run/drbd/drbd-minor-" + d.minor() + ".conf" }

// Identify is Status for a minor whose link may be missing, as it is if drbdadm was killed just after it had created
// the minor. It restores the link if the kernel lists the minor under this resource's name.
func (d Device) Identify(ctx context.Context) (Status, error) {
	if s, err := d.Status(); !errors.Is(err, ErrMinorInUse) {
		return s, err
	}
	if err := d.reregister(ctx); err != nil {
		return Status{}, err
	}
	return d.Status()
}

func (d Device) reregister(ctx context.Context) error {
	shown, err := run(ctx, d.Name, "drbdsetup", "show", d.Name)
	_, unconfigured := outside.Stat(d.file("conf"))
	code, _ := proc.ExitCode(err)
	kernelAnswered := err == nil || errors.Is(err, errNoResource) || code == exitRefused
	mayBeOurs := !kernelAnswered && !errors.Is(unconfigured, os.ErrNotExist)
	if mayBeOurs {
		return err // the minor may be primary, so a stop must not skip it
	}
	if !strings.Contains(shown, "minor "+d.minor()+";") {
		return ErrMinorInUse
	}
	link := d.registration()
	return outside.Change("link", link, func() error {
		if err := errors.Join(os.MkdirAll(filepath.Dir(link), 0o755), remove(link)); err != nil {
			return err
		}
		return os.Symlink(d.file("conf"), link)
	})
}

// Generations returns the generation identifiers of an attached device.
func (d Device) Generations(ctx context.Context) (Generations, error) {
	out, err := run(ctx, d.Name, "drbdsetup", "get-gi", d.minor())
	if err != nil {
		return Generations{}, err
	}
	return ParseGenerations(out)
}

// Wipe destroys what the backing device holds. The device must be down.
func (d Device) Wipe(ctx context.Context) error {
	call := outside.Call{Kind: outside.Write, Name: "wipe", Args: []string{d.Backing}}
	_, err := blockio.Do(ctx, call, commandLimit, func() (struct{}, error) { return struct{}{}, wipe(d.Backing) })
	return err
}

// CreateMetadata makes a wiped backing device an empty copy.
func (d Device) CreateMetadata(ctx context.Context) error { return d.adm(ctx, "create-md", "--force") }

// FindMetadata records the size of the backing device. If that has grown since the last call, it moves the metadata to the new end.
// A device without metadata is no error. After an error, the metadata may still be at the former end.
func (d Device) FindMetadata(ctx context.Context) error {
	_, err := run(ctx, d.Name, "drbdmeta", d.minor(), "v08", d.Backing, "internal", "check-resize")
	if code, exited := proc.ExitCode(err); exited && code != exitFailed {
		return nil
	}
	return err
}

// Attach creates the device, unconnected, on a backing device with metadata.
func (d Device) Attach(ctx context.Context) error {
	for _, step := range []string{"new-resource", "new-minor", "attach"} {
		if err := d.adm(ctx, step); err != nil {
			return err
		}
	}
	return nil
}

// ApplyDiskOptions applies a changed configuration to an attached device.
func (d Device) ApplyDiskOptions(ctx context.Context) error { return d.adm(ctx, "disk-options") }

// Connect makes the device seek its peer. With discard, a split brain is resolved in the peer's favour.
func (d Device) Connect(ctx context.Context, discard bool) error {
	if discard {
		return d.adm(ctx, "connect", "--discard-my-data")
	}
	return d.adm(ctx, "connect")
}

// Size returns the bytes of data. It also works on a replica, whose device cannot be opened.
func (d Device) Size() (int64, error) {
	raw, err := outside.ReadFile("/sys/block/drbd" + d.minor() + "/size")
	if err != nil {
		return 0, err
	}
	sectors, err := strconv.ParseInt(strings.TrimSpace(string(raw)), 10, 64)
	return sectors * 512, err
}

// Disconnect drops the connection as a network failure would. A graceful disconnect would mark the replica as outdated, and the
// primary would write on alone before the cluster has recorded that.
func (d Device) Disconnect(ctx context.Context) error {
	if s, err := d.Status(); err != nil || s.StandAlone() {
		return err
	}
	link, err := d.Link()
	if err != nil {
		return err
	}
	_, err = run(ctx, d.Name, "drbdsetup", "disconnect", endpoint(link.Local, ":"), endpoint(link.Peer, ":"), "--force")
	if s, unknown := d.Status(); unknown == nil && s.StandAlone() {
		return nil // DRBD may have given up by itself in the meantime
	}
	return err
}

// Promote makes the device writable. With force, it declares a fresh, inconsistent or outdated copy to be up to date.
func (d Device) Promote(ctx context.Context, force bool) error {
	if force {
		return d.setup(ctx, "primary", "--force")
	}
	return d.setup(ctx, "primary")
}

// Demote fails while the device is open.
func (d Device) Demote(ctx context.Context) error { return d.setup(ctx, "secondary") }

// Resume ends a freeze.
func (d Device) Resume(ctx context.Context) error { return d.setup(ctx, "resume-io") }

// Grow extends the device to the smaller of the two backing devices.
func (d Device) Grow(ctx context.Context) error { return d.adm(ctx, "resize") }

// Down removes the device from the kernel. It fails while the device is open.
func (d Device) Down(ctx context.Context) error {
	if err := d.Disconnect(ctx); err != nil {
		return err
	}
	_, err := run(ctx, d.Name, "drbdsetup", "down", d.Name)
	return err
}

func (d Device) adm(ctx context.Context, command string, options ...string) error {
	args := append([]string{"--config-file", d.file("conf"), command}, options...)
	_, err := run(ctx, d.Name, "drbdadm", append(args, d.Name)...)
	return err
}

func (d Device) setup(ctx context.Context, command string, options ...string) error {
	_, err := run(ctx, d.Name, "drbdsetup", append([]string{command, d.minor()}, options...)...)
	return err
}

// run lets a command finish even if ctx ends: drbdadm, killed halfway, would leave a child that acts later.
func run(ctx context.Context, object, name string, args ...string) (string, error) {
	if err := ctx.Err(); err != nil {
		return "", err
	}
	limit := blockio.Limit(ctx, commandLimit)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	return bounded.Do(ctx, object, limit, func() (string, error) {
		var out, problems proc.Buffer
		err := proc.Run(ctx, proc.Command{
			Path: name, Args: args, Env: []string{"DRBD_DONT_WARN_ON_VERSION_MISMATCH=1"}, Stdout: &out, Stderr: &problems,
		})
		if err != nil && strings.Contains(problems.String(), "netlink error reply: No such device") {
			err = fmt.Errorf("%w: %w", err, errNoResource)
		}
		if err != nil {
			return "", fmt.Errorf("%s %s: %w: %.400s", name, strings.Join(args, " "), err, summary(problems.String()))
		}
		return out.String(), nil
	})
}

// summary puts a command's errors on one line. It omits the command lines that drbdadm repeats, which contain the shared secret.
func summary(stderr string) string {
	var words []string
	for line := range strings.Lines(stderr) {
		if !strings.Contains(line, "shared-secret") {
			words = append(words, strings.Fields(line)...)
		}
	}
	return strings.Join(words, " ")
}
