package fencing

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/powerfence"
)

// DevicesFile is in the run directory, so that agent restarts do not add logins.
const DevicesFile = "fence-devices.json"

// Controllers lock an account after a few failed logins, and some allow only one session. The hosts therefore take
// turns. These are the pauses between the requests of all hosts to one device.
const (
	pauseAtFirst      = 2 * time.Minute
	pauseAfterSuccess = 15 * time.Minute
	pauseAfterFailure = 5 * time.Minute
)

// deviceCheck is what this host knows about the devices of one fencing level.
type deviceCheck struct {
	// Settings identifies the parameters and credentials, and Request the operator's last request for a check.
	Settings string `json:"settings"`
	Request  string `json:"request,omitempty"`
	// Due is the time since boot of the next check.
	Due     time.Duration `json:"due"`
	Worked  bool          `json:"worked,omitempty"`
	Cause   string        `json:"cause,omitempty"`
	Message string        `json:"message,omitempty"`
	// WrongPlug says that all devices have reported off while the host was up.
	WrongPlug bool `json:"wrongPlug,omitempty"`
}

type deviceChecks struct {
	Levels map[string]deviceCheck `json:"levels"`
}

// scheduled returns the check for the current settings and request. turn is this host's place among those that ask.
func (c deviceCheck) scheduled(settings, request string, turn int, now time.Duration) deviceCheck {
	switch {
	case c.Settings != settings:
		return deviceCheck{Settings: settings, Request: request, Due: now + time.Duration(turn)*pauseAtFirst}
	case c.Request != request:
		c.Request = request
		c.Due = now + time.Duration(turn)*levelRefresh
	}
	return c
}

// after returns the check with a device's answer. hosts is the number of hosts that ask.
func (c deviceCheck) after(on, off int, err error, hosts int, now time.Duration) deviceCheck {
	next := deviceCheck{Settings: c.Settings, Request: c.Request, Due: now + time.Duration(hosts)*pauseAfterFailure}
	switch {
	case err != nil && c.Worked:
		next.Due = now + 2*levelRefresh // a single lost answer is common
	case err != nil:
		next.Cause = problem.NoStatus
		next.Message = "the device gives no status: " + err.Error()
		next.WrongPlug = c.WrongPlug
	case off > 0:
		next.Cause = problem.ReportsOff
		next.Message = "a device reports that the power is off, but the host is up"
		next.WrongPlug = on == 0
	default:
		next.Worked = true
		next.Due = now + time.Duration(hosts)*pauseAfterSuccess
	}
	return next
}

func levelName(node string, level int) string { return fmt.Sprintf("%s level %d", node, level) }

// StatusReader asks the devices of a level for their status. powerfence.Fencer implements it.
type StatusReader interface {
	Status(ctx context.Context, l *powerfence.Level) (on, off int, err error)
}

// WatchDevices asks the fence devices of the other members for their status until ctx ends. It keeps the results in the
// file at path. now is the time since boot.
func (f *Fencer) WatchDevices(ctx context.Context, devices StatusReader, path string, now func() time.Duration) {
	known := map[string]deviceCheck{}
	if stored, err := state.ReadJSON[deviceChecks](path); err != nil {
		f.cfg.Log.Error(err, "Failed to load the status of the fence devices; asking them again")
	} else if stored != nil {
		known = stored.Levels
	}
	for f.setDevices(known); tick.Sleep(ctx, tick.Until(levelRefresh/3)) == nil; f.setDevices(known) {
		next := f.checkDevices(ctx, devices, known, now)
		if !maps.Equal(known, next) {
			if err := state.WriteVolatile(path, deviceChecks{next}); err != nil {
				f.cfg.Log.Error(err, "Failed to save the status of the fence devices")
			}
		}
		known = next
	}
}

func (f *Fencer) checkDevices(
	ctx context.Context, devices StatusReader, known map[string]deviceCheck, now func() time.Duration,
) map[string]deviceCheck {
	f.mu.Lock()
	usable := f.usable
	f.mu.Unlock()
	w, s := f.cfg.Objects(), f.cfg.Snapshot()
	if usable == nil || w == nil || s.Settings == nil || s.View == nil {
		return known
	}
	cluster, _ := w.Cluster(f.cfg.Cluster)
	request := cmp.Or(cluster, &v1alpha1.Cluster{}).Annotations[v1alpha1.CheckFencingAnnotation]
	nodes := s.Settings.Nodes
	self := slices.IndexFunc(nodes, func(n state.NodeSettings) bool { return n.ID == s.Self.ID })
	next := map[string]deviceCheck{}
	for at, target := range nodes {
		turn := (self - at - 1 + len(nodes)) % len(nodes)
		for _, l := range usable[target.Name] {
			name := levelName(target.Name, l.Number)
			check := known[name].scheduled(settingsOf(l), request, turn, now())
			if now() >= check.Due && f.mayAsk(s, target.ID) {
				on, off, err := f.ask(ctx, devices, &l)
				// An answer counts only if the host is still heard after it, and no fencing has interrupted it.
				if !errors.Is(err, errFencing) && f.heardAfter(ctx, s, target.ID, now()) {
					check = check.after(on, off, err, len(nodes)-1, now())
				} else {
					check.Due = now() + pauseAtFirst
				}
			}
			next[name] = check
		}
	}
	return next
}

var errFencing = errors.New("a fencing may need the device")

// mayAsk reports whether the target is up, and no host has just been lost.
func (f *Fencer) mayAsk(before *state.Snapshot, target model.NodeID) bool {
	const calm = 10 * time.Second
	return f.undisturbed(before) && state.IsLiveMember(before, target) && time.Since(before.Installed) > calm
}

func (f *Fencer) heardAfter(ctx context.Context, before *state.Snapshot, target model.NodeID, at time.Duration) bool {
	for tick.Sleep(ctx, state.SnapshotInterval) == nil && f.undisturbed(before) {
		if peer, _ := f.cfg.Snapshot().Peer(target); peer.LastHeard > at {
			return true
		}
	}
	return false
}

func (f *Fencer) undisturbed(before *state.Snapshot) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, attempt := range f.history.Fencings {
		if attempt.State == v1alpha1.FencingRunning {
			return false
		}
	}
	s := f.cfg.Snapshot()
	lost := func(p membership.PeerStatus) bool { return p.Silent && before.View.Has(p.ID) }
	return s.Acting && s.View.Equal(before.View) && !slices.ContainsFunc(s.Peers, lost)
}

// ask ends its session as soon as a host is lost, because a device may allow only one.
func (f *Fencer) ask(ctx context.Context, devices StatusReader, l *powerfence.Level) (on, off int, err error) {
	before := f.cfg.Snapshot()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for tick.Sleep(ctx, 50*time.Millisecond) == nil {
			if !f.undisturbed(before) {
				cancel(errFencing)
			}
		}
	}()
	on, off, err = devices.Status(ctx, l)
	return on, off, cmp.Or(context.Cause(ctx), err)
}

func (f *Fencer) setDevices(checks map[string]deviceCheck) {
	var problems []v1alpha1.AgentProblem
	for _, name := range slices.Sorted(maps.Keys(checks)) {
		if c := checks[name]; c.Cause != "" {
			problems = append(problems, v1alpha1.AgentProblem{
				Reason: v1alpha1.ProblemFencing, Cause: c.Cause, Object: name, Message: c.Message,
			})
		}
	}
	f.cfg.Problems.Set("fence devices", problems)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.devices = checks
}

// wrongPlug reports whether a level's "off" would prove nothing about the host. The caller holds the lock.
func (f *Fencer) wrongPlug(node string, l powerfence.Level) bool {
	check := f.devices[levelName(node, l.Number)]
	return check.WrongPlug && check.Settings == settingsOf(l)
}

func settingsOf(l powerfence.Level) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%#v", l))
	return hex.EncodeToString(sum[:8])
}
