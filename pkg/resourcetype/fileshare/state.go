package fileshare

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

// poll is the interval at which a share looks for its peers.
const poll = 10 * time.Millisecond

var stateFile = durable.JSON[state]{Format: 1, Volatile: true}

// share is one resource's view of its server, for the length of one call.
type share struct {
	inst    *resourcetype.Instance
	spec    *v1alpha1.FileShare
	backend backend.Backend
	secret  func(ctx context.Context, namespace, name string) (map[string][]byte, error)
	// dir holds the server's state on this host, and is also its lock.
	dir     string
	logPath string
	cgroup  *cgroup.Cgroup
	// timeout is how long the server may take to start, or to take over a change.
	timeout time.Duration
}

// state is what this host knows about a server.
type state struct {
	// Mount is the mount path of the disk with the server's persistent state.
	Mount   string   `json:"mount,omitempty"`
	Members []member `json:"members,omitempty"`
	// Started is saved before any process starts, and Ready once the server has answered.
	Started   bool         `json:"started,omitempty"`
	Ready     bool         `json:"ready,omitempty"`
	Processes []process    `json:"processes,omitempty"`
	Listening []netip.Addr `json:"listening,omitempty"`
	// StateHolder keeps the state directory open for the server. It is not among Processes, whose order older agents rely on.
	StateHolder *process `json:"stateHolder,omitempty"`
	// Served is the configuration in effect. Dirty says that an attempt to change it has not finished.
	Served configuration `json:"served"`
	Dirty  bool          `json:"dirty,omitempty"`
}

// member is a share that is online, or waits for the server to start.
type member struct {
	Resource    resourcetype.Identity `json:"resource"`
	Spec        v1alpha1.FileShare    `json:"spec"`
	NetworkName string                `json:"networkName,omitempty"`
	Addresses   []netip.Addr          `json:"addresses,omitempty"`
	// Mount is the mount path of the disk that holds the share.
	Mount          string      `json:"mount"`
	Handle         string      `json:"handle"`
	Subdirectories []directory `json:"subdirectories,omitempty"`
	// Leaving says that the share waits for its peers in order to go offline.
	Leaving bool `json:"leaving,omitempty"`
}

// configuration is what a backend is asked to serve.
type configuration struct {
	NetworkName string          `json:"networkName,omitempty"`
	Addresses   []netip.Addr    `json:"addresses,omitempty"`
	Shares      []backend.Share `json:"shares,omitempty"`
}

func (t *Type) shareOf(inst *resourcetype.Instance) (*share, error) {
	spec, b, err := t.params(inst.Spec)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", inst.Resource, err)
	}
	if inst.CgroupRoot == "" || inst.RunDir == "" || inst.Group.UID == "" {
		return nil, fmt.Errorf("cannot locate the server of %s: no cgroup root, run directory or group is configured", inst.Resource)
	}
	protocol := strings.ToLower(string(spec.Protocol))
	name, base := protocol+"-"+filepath.Base(inst.Group.UID), filepath.Join(inst.RunDir, "shares")
	return &share{
		inst: inst, spec: spec, backend: b, secret: t.secret, dir: filepath.Join(base, name),
		logPath: filepath.Join(base, filepath.Base(inst.Group.Namespace+"."+inst.Group.Name+"."+protocol+".log")),
		cgroup:  cgroup.At(filepath.Join(inst.CgroupRoot, name)), timeout: changeTimeout,
	}, nil
}

func (s *share) statePath() string { return filepath.Join(s.dir, "state.json") }
func (s *share) serverDir() string { return filepath.Join(s.dir, "server") }

// load reads the state. It needs no lock, because the file is replaced atomically.
func (s *share) load() (*state, error) {
	st, err := stateFile.Read(s.statePath())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return &st, nil
}

func (s *share) save(st *state) error {
	if err := stateFile.Write(s.statePath(), *st); err != nil {
		return fmt.Errorf("saving the state of the %s server: %w", s.spec.Protocol, err)
	}
	return nil
}

// locked calls f with the server's lock held.
func (s *share) locked(ctx context.Context, f func(*state) error) error {
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	unlock, err := durable.LockDir(ctx, s.dir)
	if err != nil {
		return fmt.Errorf("waiting for another change of the %s server: %w", s.spec.Protocol, err)
	}
	defer unlock()
	if proc.Detached(ctx) { // another share has left its work to the next agent
		return context.Cause(ctx)
	}
	st, err := s.load()
	if err != nil {
		return err
	}
	return f(st)
}

// settled runs a check without the lock, and repeats a failed one with it: another share may have been changing the server.
func (s *share) settled(ctx context.Context, check func(*state) error) error {
	if st, err := s.load(); err == nil && check(st) == nil {
		return nil
	}
	return s.locked(ctx, check)
}

func (st *state) member(uid string) *member {
	if i := slices.IndexFunc(st.Members, func(m member) bool { return m.Resource.UID == uid }); i >= 0 {
		return &st.Members[i]
	}
	return nil
}

// served returns a share as the server has it, or nil.
func (c *configuration) served(uid string) *backend.Share {
	if i := slices.IndexFunc(c.Shares, func(s backend.Share) bool { return s.Resource.UID == uid }); i >= 0 {
		return &c.Shares[i]
	}
	return nil
}
