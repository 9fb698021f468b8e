package postgresql

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/internal/typespec/pgconf"
	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/replicas"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

const (
	stateFile   = "state.json"
	stateFormat = 1
	// queryTimeout bounds the queries of one Reconcile.
	queryTimeout = 2 * time.Second
	// pollStep is the pause while waiting for something that takes milliseconds.
	pollStep = 5 * time.Millisecond
)

// runState is what the agent has told the running server. It is kept in the run directory, so that it survives a restart of the agent.
type runState struct {
	// Port and Raised are fixed when the server starts. Raised are the limits that a standby needs above those of the spec.
	Port   int32          `json:"port"`
	Raised map[string]int `json:"raised,omitempty"`
	// NoHotStandby is set if the server was started only to be promoted with lower limits.
	NoHotStandby bool `json:"noHotStandby,omitempty"`
	// LogicalSlots is set if such a server is a hot standby all the same, and so keeps the higher limits.
	LogicalSlots bool `json:"logicalSlots,omitempty"`
	// Parameters are the last ones of the spec that PostgreSQL has accepted.
	Parameters []v1alpha1.NameValue `json:"parameters,omitempty"`
	// Working are those with which a standby last accepted connections after a start; nil if none has since the host booted.
	Working *[]v1alpha1.NameValue `json:"working,omitempty"`
	// Starting are those with which it was started, until it accepts connections.
	Starting *[]v1alpha1.NameValue `json:"starting,omitempty"`
	// Access and Programs are the last ones of the spec that work on this host. StartedFrom has the running server's programs.
	Access      *access  `json:"access,omitempty"`
	Programs    programs `json:"programs,omitzero"`
	StartedFrom string   `json:"startedFrom,omitempty"`
	// Upstream is the primary that a standby may stream from.
	Upstream upstream `json:"upstream,omitzero"`
	// Promoted is set before the server is told to leave recovery.
	Promoted bool           `json:"promoted,omitempty"`
	Names    replicas.Names `json:"names,omitzero"`
	// Password is the replication password of this promotion. It is set once standbys may connect.
	Password string `json:"password,omitempty"`
	// CaughtUpAt is where a primary's WAL ended after this server had started. A standby that has come that far lacks nothing that
	// it had confirmed before its start.
	CaughtUpAt lineage.Point `json:"caughtUpAt,omitzero"`
	Proof      proof         `json:"proof,omitzero"`
	// ArchivePaused and SkipTimelines keep timeline numbers unique in the archive.
	ArchivePaused bool   `json:"archivePaused,omitempty"`
	SkipTimelines string `json:"skipTimelines,omitempty"`
}

// upstream is one promotion of a peer.
type upstream struct {
	Node     string `json:"node"`
	Host     string `json:"host"`
	Port     int32  `json:"port"`
	Password string `json:"password"`
	Trust    trust  `json:"trust,omitzero"`
}

// server is a resource's server on this host, for the duration of one call.
type server struct {
	inst  *resourcetype.Instance
	spec  *v1alpha1.PostgreSQL
	state runState
	// wanted is the operator's spec if useVersion has changed spec.
	wanted *v1alpha1.PostgreSQL
	// covered are the volumes that the programs of a staged server must not see.
	covered []volume
}

// instance is a server in one of the calls that the agent makes one at a time.
type instance struct {
	sends SendGuard
	*server
	*memory
	goal resourcetype.Goal
	// skipTimelines is runState.SkipTimelines for a start in this call.
	skipTimelines string
	// noted is set by note.
	noted struct{ reason, message string }
}

// memory is what the agent keeps between those calls. Losing it costs only time.
type memory struct {
	session wire.Session
	// written is the configuration that the server was last told to load.
	written configFiles
	// rejected are parameters that PostgreSQL has refused, and rejection is why.
	rejected    []v1alpha1.NameValue
	rejection   error
	accessCheck accessMemory
	// checkRestartUntil is how long to look for parameters that need a restart.
	checkRestartUntil time.Time
	// primary and standby are reset when the server starts.
	primary primaryMemory
	standby standbyMemory
	starts  startHistory
	// copying is a running clone or rewind.
	copying    *copyJob
	failedCopy copyFailure
	// notes and ledger are the only fields that Serve uses.
	notes  notebook
	ledger ledger
	// usedVolumes are those of the running server.
	usedVolumes  []volume
	verification verifyMemory
	// replacedTimeline is that of the data before a change of version.
	replacedTimeline uint32
	// missingWrites explains a refused promotion.
	missingWrites string
	archive       archiveMemory
	restoring     *restoreJob
	guarded       bool
	stray         strayMemory
	refetch       refetchMemory
}

func parseSpec(raw json.RawMessage) (*v1alpha1.PostgreSQL, error) {
	var spec struct {
		PostgreSQL *v1alpha1.PostgreSQL `json:"postgreSQL"`
	}
	if err := json.Unmarshal(raw, &spec); err != nil {
		return nil, fmt.Errorf("reading the spec: %w", err)
	}
	p := spec.PostgreSQL
	if p == nil || !filepath.IsAbs(p.DataDirectory) || filepath.Clean(p.DataDirectory) != p.DataDirectory {
		return nil, errors.New("the spec has no absolute postgreSQL.dataDirectory")
	}
	if field, err := pgconf.Check(p); err != nil {
		return nil, fmt.Errorf("postgreSQL.%s: %w", field, err)
	}
	p.Port = cmp.Or(p.Port, pgconf.DefaultPort)
	return p, nil
}

func newServer(inst *resourcetype.Instance) (*server, error) {
	spec, err := parseSpec(inst.Spec)
	if err != nil {
		return nil, err
	}
	s := &server{inst: inst, spec: spec}
	err = s.loadState()
	s.useDataVersion()
	return s, err
}

func (t *Type) newInstance(inst *resourcetype.Instance, goal resourcetype.Goal) (*instance, error) {
	s, err := newServer(inst)
	if err != nil {
		return nil, err
	}
	m := t.memoryOf(inst)
	m.ledger.load(s, goal.StateDir)
	return &instance{server: s, memory: m, goal: goal, sends: t.sends}, nil
}

func (t *Type) memoryOf(inst *resourcetype.Instance) *memory {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.memories[inst.Resource.UID]
	if m == nil {
		m = &memory{}
		t.memories[inst.Resource.UID] = m
	}
	return m
}

// runPath is a path in the directory of the server's configuration and socket. That is beside the agent's run directory, which only root
// may enter.
func (s *server) runPath(name string) string {
	return filepath.Join(filepath.Clean(s.inst.RunDir)+"-postgresql", filepath.Base(s.inst.Resource.UID), name)
}

func (s *server) loadState() error {
	var err error
	s.state, err = durable.JSON[runState]{Format: stateFormat}.Read(s.runPath(stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (s *server) socket() string {
	return s.runPath(fmt.Sprintf("%s/.s.PGSQL.%d", socketDir, s.state.Port))
}

func (s *server) newSession() *wire.Session { return &wire.Session{Socket: s.socket()} }

// sql returns the session that stays open between calls.
func (i *instance) sql() *wire.Session {
	i.session.Socket = i.socket()
	return &i.session
}

// others returns the peers without this node.
func (i *instance) others() []resourcetype.Peer {
	var peers []resourcetype.Peer
	for _, p := range i.goal.Peers {
		if p.Name != i.inst.NodeName {
			peers = append(peers, p)
		}
	}
	return peers
}

// await polls until done returns true or an error. It polls less often as time passes.
func await(ctx context.Context, done func() (bool, error)) error {
	for began := time.Now(); ; {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := tick.Sleep(ctx, min(pollStep+time.Since(began)/50, 200*time.Millisecond)); err != nil {
			return err
		}
	}
}
