package member

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	arbiterdevice "github.com/quorate/quorate/pkg/nodeagent/internal/member/device"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/reservation"
	"github.com/quorate/quorate/pkg/witness"
	"github.com/quorate/quorate/pkg/witness/disk"
	"github.com/quorate/quorate/pkg/witness/fileshare"
	leasewitness "github.com/quorate/quorate/pkg/witness/lease"
)

// WitnessStore supplies and receives the cluster state that the witness keeps with the vote records.
type WitnessStore interface {
	// State returns the content and version for the next save.
	State() ([]byte, uint64)
	// Saved notes that a version is on the witness.
	Saved(version uint64)
	// Read adopts what the previous holder saved. The witness's vote counts only after it has returned nil.
	Read(ctx context.Context, content *witness.Content) error
}

// BindWitnessStore connects the store, which does not exist yet when heartbeats start. Until then, loading the witness fails and
// is retried. It may be called while the loop runs.
func (l *Loop) BindWitnessStore(store WitnessStore) { l.witness.store.Store(&store) }

// hungWitnesses bounds the calls to witnesses that may hang in the kernel at a time.
const hungWitnesses = 4

// witnesses carries out the machine's operations on witnesses. It belongs to the membership loop and never blocks it.
type witnesses struct {
	log   logr.Logger
	guard *witness.Guard
	open  map[uint32]*openWitness
	// store is nil until the agent has opened its run state.
	store atomic.Pointer[WitnessStore]
}

type openWitness struct {
	settings state.WitnessSettings
	cluster  uint64
	async    *witness.Async
}

func newWitnesses(log logr.Logger) *witnesses {
	return &witnesses{log: log, guard: witness.NewGuard(hungWitnesses), open: map[uint32]*openWitness{}}
}

// configure opens what the settings name and closes all else.
func (w *witnesses) configure(s *state.Settings) error {
	cluster, err := state.ClusterID(s)
	if err != nil {
		return err
	}
	wanted := slices.Clone(s.EarlierWitnesses)
	if s.Witness != nil {
		wanted = append(wanted, *s.Witness)
	}
	for id, o := range w.open {
		same := func(n state.WitnessSettings) bool {
			return reflect.DeepEqual(n, o.settings) && o.cluster == cluster
		}
		if !slices.ContainsFunc(wanted, same) {
			o.async.Close()
			delete(w.open, id)
		}
	}
	for _, n := range wanted {
		if w.open[state.WitnessID(&n)] == nil {
			open := func(ctx context.Context) (witness.Device, error) { return openDevice(ctx, n, cluster, s.NodeName) }
			w.open[state.WitnessID(&n)] = &openWitness{settings: n, cluster: cluster, async: witness.NewAsync(w.guard, n.String(), open)}
		}
	}
	return nil
}

func openDevice(ctx context.Context, s state.WitnessSettings, cluster uint64, node string) (witness.Device, error) {
	switch {
	case s.Device != "":
		return disk.Open(ctx, disk.Options{Device: s.Device, Cluster: cluster, Nexus: node})
	case s.Path != "":
		return fileshare.Open(ctx, fileshare.Options{Path: s.Path, Cluster: cluster})
	case s.URL != "":
		endpoint := arbiter.Endpoint{URL: s.URL, Fingerprint: s.Fingerprint, Key: strings.TrimSpace(string(s.Key))}
		return arbiterdevice.Open(endpoint, cluster, s.Interval)
	default:
		return leasewitness.Open(ctx, leasewitness.Options{Kubeconfig: s.Kubeconfig, Namespace: s.Namespace, Name: s.Lease, Cluster: cluster})
	}
}

// close gives all witnesses back; their registrations stay, as they are the challenge.
func (w *witnesses) close() {
	for id, o := range w.open {
		o.async.Close()
		delete(w.open, id)
	}
}

// begin carries out one operation and calls done, in another goroutine, when it has ended or its time is over.
func (w *witnesses) begin(ctx context.Context, op membership.WitnessOp, limit time.Duration, done func(membership.WitnessResult)) {
	o := w.open[op.Witness]
	if o == nil {
		go done(membership.WitnessResult{Serial: op.Serial, Err: "the witness is no longer configured on this host"})
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	result := membership.WitnessResult{Serial: op.Serial}
	act := &witnessOperation{op: op, cluster: o.cluster}
	if store := w.store.Load(); store != nil {
		act.store = *store
	}
	o.async.Do(ctx, act.run, func(err error) {
		defer cancel()
		switch {
		case err == nil:
			result = act.result
			result.Serial = op.Serial
		case errors.Is(err, witness.ErrConflict):
			result.Conflict = true
		default:
			result.Err = err.Error()
		}
		done(result)
	})
}

// witnessOperation translates one operation of the machine into calls on the witness device.
type witnessOperation struct {
	op      membership.WitnessOp
	cluster uint64
	store   WitnessStore
	// result is what it has found; it is looked at only after run has returned nil.
	result membership.WitnessResult
}

func (a *witnessOperation) run(ctx context.Context, d witness.Device) error {
	me, err := witnessKey(a.cluster, a.op.Me)
	if err != nil {
		return err
	}
	switch a.op.Act {
	case membership.WitnessLook:
		return a.look(ctx, d, me)
	case membership.WitnessRegister:
		return d.Register(ctx, me)
	case membership.WitnessRemove:
		victims := make([]reservation.Key, 0, len(a.op.Victims))
		for _, v := range a.op.Victims {
			victim, err := witnessKey(a.cluster, v)
			if err != nil {
				return err
			}
			victims = append(victims, victim)
		}
		return d.Remove(ctx, me, victims...)
	case membership.WitnessTake:
		holder, err := witnessKey(a.cluster, a.op.Victim)
		if err != nil {
			return err
		}
		return d.Take(ctx, me, holder)
	case membership.WitnessRelease:
		return d.Release(ctx, me)
	case membership.WitnessLoad:
		return a.load(ctx, d)
	case membership.WitnessSave:
		return a.save(ctx, d, me)
	}
	return fmt.Errorf("unknown operation %q on a witness", a.op.Act)
}

func (a *witnessOperation) look(ctx context.Context, d witness.Device, me reservation.Key) error {
	st, err := d.Look(ctx, me)
	if err != nil {
		return err
	}
	if st.ID != 0 {
		a.result.Identity = max(1, uint32(st.ID)^uint32(st.ID>>32))
	}
	a.result.Holder = holderOf(st.Holder)
	for _, k := range st.Keys {
		a.result.Registered = append(a.result.Registered, holderOf(k))
	}
	return nil
}

func (a *witnessOperation) load(ctx context.Context, d witness.Device) error {
	c, err := d.Load(ctx)
	if err != nil {
		return err
	}
	a.result.Content = membership.WitnessContent{View: c.View, Committed: c.Committed, Tentative: c.Tentative, State: c.StateVersion}
	if a.store == nil {
		return errors.New("the agent is still starting and cannot load the witness's state yet")
	}
	return a.store.Read(ctx, &c)
}

func (a *witnessOperation) save(ctx context.Context, d witness.Device, me reservation.Key) error {
	c := witness.Content{
		ClusterID: a.cluster, View: a.op.Content.View, Committed: a.op.Content.Committed, Tentative: a.op.Content.Tentative,
	}
	if a.store != nil && a.op.Content.State > 0 {
		c.State, c.StateVersion = a.store.State()
	}
	if err := d.Save(ctx, me, c); err != nil {
		return err
	}
	if len(c.State) > 0 {
		a.store.Saved(c.StateVersion)
	}
	return nil
}

// witnessKey is the reservation key of a node's incarnation; 0 for nobody.
func witnessKey(cluster uint64, k membership.WitnessKey) (reservation.Key, error) {
	if k == (membership.WitnessKey{}) {
		return 0, nil
	}
	return reservation.NewKey(uint32(cluster>>40), k.Node, model.Epoch(k.Incarnation))
}

func holderOf(k reservation.Key) membership.WitnessKey {
	if k == 0 {
		return membership.WitnessKey{}
	}
	return membership.WitnessKey{Node: k.Node(), Incarnation: uint32(k.Epoch())}
}
