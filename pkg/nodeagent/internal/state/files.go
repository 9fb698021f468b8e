package state

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/pkg/bounded"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/runstate"
)

// Files of the agent.
const (
	settingsFile   = "cluster.json"    // state directory: Settings, with the heartbeat keys
	MembershipFile = "membership.json" // state directory: membership.Persistent
	volatileFile   = "membership.json" // run directory: membership.Volatile
	StatusFile     = "status.json"     // run directory: LocalStatus, for `quorate-agent status`
	LockFile       = "agent.lock"      // run directory: held by the agent that runs (package process)
)

const (
	// filesFormat is the format version of the agent's JSON files.
	filesFormat = 1
	// WriteTimeout is how long a caller waits for the state disk.
	WriteTimeout = 10 * time.Second
	// JournalWriteTimeout is shorter, because the manager decides nothing while a node writes its journal (J8).
	JournalWriteTimeout = 5 * time.Second
	// RestartWriteTimeout replaces WriteTimeout at a restart, because the next agent must start within the lease.
	RestartWriteTimeout = 100 * time.Millisecond
)

// Files reads and writes the files that the next agent needs. StateDir survives a reboot; RunDir does not.
type Files struct {
	StateDir, RunDir string
}

// OpenFiles creates both directories if they are missing.
func OpenFiles(stateDir, runDir string) (*Files, error) {
	for _, dir := range []string{stateDir, runDir} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("creating the agent's directories: %w", err)
		}
	}
	return &Files{StateDir: stateDir, RunDir: runDir}, nil
}

// StatePath returns the path of a file in the state directory.
func (f *Files) StatePath(name string) string { return filepath.Join(f.StateDir, name) }

// ReadJSON decodes a file into a new T. It returns nil if the file does not exist.
func ReadJSON[T any](path string) (*T, error) {
	raw, err := reservedfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("reading the agent's state: %w", err)
	}
	v := new(T)
	if err := fileformat.Unmarshal(raw, filesFormat, v); err != nil {
		return nil, fmt.Errorf("reading %s: %w", path, err)
	}
	return v, nil
}

// writeFunc replaces the content of a file.
type writeFunc func(path string, raw []byte) error

func writeJSON[T any](path string, v T, write writeFunc) error {
	raw, err := fileformat.Marshal(filesFormat, v)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", path, err)
	}
	return write(path, raw)
}

// pendingWrites is the set of paths that withTimeout is writing.
var pendingWrites sync.Map

// withTimeout keeps a hung disk from blocking the caller, who may hold a lock or have groups to stop. A write that timed out can
// still take effect, so further writes to its path fail until it has ended.
func withTimeout(write writeFunc) writeFunc { return within(WriteTimeout, write) }

func within(timeout time.Duration, write writeFunc) writeFunc {
	return func(path string, raw []byte) error {
		_, err := bounded.Do(context.Background(), path, timeout, func() (struct{}, error) {
			if _, pending := pendingWrites.LoadOrStore(path, struct{}{}); pending {
				return struct{}{}, fmt.Errorf("writing %s: an earlier write is still pending", path)
			}
			defer pendingWrites.Delete(path)
			return struct{}{}, write(path, raw)
		})
		return err
	}
}

// WriteDurable replaces a file in the state directory with v as JSON. When it returns nil, the content is on disk.
func WriteDurable[T any](path string, v T) error {
	return writeJSON(path, v, withTimeout(WriteFileSync))
}

// WriteFileSync durably replaces a file that only root can read. It has no timeout.
func WriteFileSync(path string, raw []byte) error { return durable.Replace(path, raw, 0o600) }

// WriteVolatile replaces a file in the run directory atomically, without fsync: the file is useless after a host crash.
func WriteVolatile[T any](path string, v T) error { return writeJSON(path, v, reservedfile.Write) }

// LoadSettings returns the stored settings, or nil if the node has never enrolled.
func (f *Files) LoadSettings() (*Settings, error) {
	return ReadJSON[Settings](filepath.Join(f.StateDir, settingsFile))
}

// SaveSettings stores the settings durably.
func (f *Files) SaveSettings(s *Settings) error {
	return writeJSON(filepath.Join(f.StateDir, settingsFile), s, withTimeout(reservedfile.WriteSync))
}

// LoadPersistent returns the membership state that survives reboots, or nil if there is none.
func (f *Files) LoadPersistent() (*membership.Persistent, error) {
	return ReadJSON[membership.Persistent](filepath.Join(f.StateDir, MembershipFile))
}

// SavePersistent stores the membership state durably. It has no timeout.
func (f *Files) SavePersistent(p *membership.Persistent) error {
	return writeJSON(filepath.Join(f.StateDir, MembershipFile), p, reservedfile.WriteSync)
}

// volatile is membership.Volatile with the boot that it belongs to: the run directory should be gone after a reboot, but a host
// whose /run is not in memory must not take old promises for new ones.
type volatile struct {
	BootID string `json:"bootID"`
	membership.Volatile
}

// LoadVolatile returns the membership state of this boot. It returns nil if the file is missing, corrupt or from another
// boot; the agent then starts as after a reboot.
func (f *Files) LoadVolatile(bootID string) (*membership.Volatile, error) {
	v, err := ReadJSON[volatile](filepath.Join(f.RunDir, volatileFile))
	if err != nil || v == nil || v.BootID != bootID {
		return nil, err
	}
	return &v.Volatile, nil
}

// SaveVolatile stores the membership state of this boot.
func (f *Files) SaveVolatile(bootID string, v *membership.Volatile) error {
	return WriteVolatile(filepath.Join(f.RunDir, volatileFile), volatile{BootID: bootID, Volatile: *v})
}

// ForgetMembership removes the files that tie the host to a node id. Incarnation and generation continue from the seed.
func (f *Files) ForgetMembership(seed *membership.Persistent) error {
	for _, path := range []string{filepath.Join(f.RunDir, volatileFile), filepath.Join(f.StateDir, settingsFile)} {
		if err := reservedfile.Remove(path); err != nil {
			return fmt.Errorf("removing the membership state: %w", err)
		}
	}
	return f.SavePersistent(seed)
}

// CloseStore flushes the groups' epochs, unless the state disk takes too long. ctx has ended at a restart, but not at a planned
// shutdown. Giving up loses no more than a crash would.
func CloseStore(ctx context.Context, store *runstate.Store) error {
	limit := WriteTimeout
	if ctx.Err() != nil {
		limit = RestartWriteTimeout
	}
	_, err := bounded.Do(context.WithoutCancel(ctx), "flushing the groups' epochs", limit, func() (struct{}, error) {
		return struct{}{}, store.Close()
	})
	return err
}

// ErrNotDurable means that a membership command took effect in memory but has not reached the state disk.
var ErrNotDurable = errors.New("the change is not on the state disk yet, so a reboot would undo it; " +
	"the agent keeps it and retries the write: repair the disk, then repeat the command")
