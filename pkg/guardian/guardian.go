package guardian

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/logging"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
	"github.com/quorate/quorate/pkg/watchdog"
)

// Options are what a guardian needs.
type Options struct {
	RunDir     string
	CgroupRoot string
	Types      *resourcetype.Registry
	// Now is CLOCK_BOOTTIME; nil means runstate.BootTime.
	Now func() time.Duration
	// Stuck is called when something could not be stopped within selfFence.timeout: the host must be fenced. It may be nil.
	Stuck func([]monitor.Leftover)
	// BeforeKill takes over the address guard that would die with the agent. It may be nil.
	BeforeKill func() error
	// Watchdog arms the device that the cluster names; nil means watchdog.Open.
	Watchdog func(path string, timeout time.Duration) (watchdog.Device, error)
	Log      logr.Logger
	// Version is reported in the status, so that an agent can tell a guardian of another version.
	Version string
	// Replace takes over from a running guardian instead of returning ErrRunning.
	Replace bool
}

const (
	lockFile = "guardian.pid"
	// idle is how often the lease is looked at when nothing runs: an agent that starts something has a fresh lease then, so this
	// only has to be shorter than the shortest lease.
	idle = 100 * time.Millisecond
	// longestPoll lets the guardian notice the agent's exit within the lease, however long selfFence.timeout is.
	longestPoll = 125 * time.Millisecond
	// longestSleep replaces both while the agent signals its changes. It only bounds the retries of failed writes.
	longestSleep = 5 * time.Second
	// again is the pause between two rounds when something cannot be stopped.
	again = time.Second
	// defaultSelfFence is used when the lease does not say.
	defaultSelfFence = time.Second
)

// ErrRunning says that another guardian watches this run directory.
var ErrRunning = errors.New("a guardian is already running")

// Run watches until ctx ends. It returns ErrRunning at once when another guardian does, unless opts.Replace is set.
func Run(ctx context.Context, opts Options) error {
	if opts.Now == nil {
		opts.Now = runstate.BootTime
	}
	store, err := runstate.Open(opts.RunDir, "")
	if err != nil {
		return err
	}
	g := &guardian{opts: opts, store: store, feeder: newFeeder(&opts)}
	unlock, err := g.start()
	if err != nil {
		return err
	}
	defer unlock()
	var feeding sync.WaitGroup
	feeding.Go(func() { g.feeder.run(ctx) })
	defer func() {
		feeding.Wait()
		g.feeder.end(g.mayDisarm())
	}()
	opts.Log.Info("Watching the agent's lease", "runDir", opts.RunDir)
	g.watch(ctx)
	return nil
}

// watch checks the lease until ctx ends.
func (g *guardian) watch(ctx context.Context) {
	sleep := tick.Sleep
	changes, err := runstate.WatchLease(g.opts.RunDir)
	if err != nil {
		g.opts.Log.Info("Failed to watch the lease for changes; polling it", "reason", err.Error())
	} else {
		defer changes.Close()
		sleep = changes.Sleep
	}
	for reserved := false; ; {
		reserved = reserved || runstate.ReserveLock(g.opts.RunDir) == nil
		g.notified = changes != nil && changes.Arm()
		if sleep(ctx, g.look(ctx)) != nil {
			return
		}
	}
}

// pause returns how long the lease may go unread if no deadline comes first. That is poll, unless the agent signals its changes
// and only renews the lease. A watchdog is fed only as far as the last reading allows, so it needs the polls too.
func (g *guardian) pause(poll time.Duration) time.Duration {
	if !g.notified || g.last.Stopping || g.last.Postponed || g.feeder.wanted() {
		return poll
	}
	return longestSleep
}

// start makes this process the host's guardian and returns the function that releases the lock.
func (g *guardian) start() (func(), error) {
	if !g.opts.Replace || !Running(g.opts.RunDir) {
		unlock, err := takeLock(g.opts.RunDir)
		if err == nil {
			prefer(g.opts.Log)
		}
		return unlock, err
	}
	prefer(g.opts.Log) // slow, so it is done while the predecessor still watches
	unlock, err := g.takeOver()
	if err != nil {
		return nil, fmt.Errorf("replacing the running guardian: %w", err)
	}
	return unlock, nil
}

// mayDisarm reports whether no resource runs and none can be started. Only the agent clears Lease.Active, so the records
// decide once the agent is gone.
func (g *guardian) mayDisarm() bool {
	lease, err := runstate.ReadLease(g.opts.RunDir)
	if err != nil {
		lease = g.last
	}
	if !lease.Active {
		return true
	}
	if alive(lease) {
		return false
	}
	records, damage := g.store.Resources()
	return len(damage) == 0 && !slices.ContainsFunc(records, (*runstate.Resource).Live)
}

// Running reports whether a guardian watches the run directory.
func Running(runDir string) bool {
	f, err := os.OpenFile(filepath.Join(runDir, lockFile), os.O_RDWR, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// Status is what the guardian of the run directory says of itself; false when none runs.
func Status(runDir string) (runstate.GuardStatus, bool) {
	if !Running(runDir) {
		return runstate.GuardStatus{}, false
	}
	raw, err := os.ReadFile(filepath.Join(runDir, lockFile))
	if err != nil {
		return runstate.GuardStatus{}, true
	}
	s, err := runstate.ReadGuardStatus(runDir)
	if err != nil || strings.TrimSpace(string(raw)) != strconv.Itoa(s.PID) {
		return runstate.GuardStatus{}, true // it has only begun
	}
	return s, true
}

// takeLock makes this the only guardian; the kernel lets go of it however the process ends.
func takeLock(runDir string) (func(), error) {
	f, err := os.OpenFile(filepath.Join(runDir, lockFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the guardian's lock: %w", err)
	}
	// Running takes the lock for an instant to see whether it is free.
	ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
	defer cancel()
	if durable.LockOpen(ctx, f) != nil {
		return nil, errors.Join(ErrRunning, f.Close())
	}
	if err := writePID(f); err != nil {
		return nil, errors.Join(fmt.Errorf("writing the guardian's pid: %w", err), f.Close())
	}
	return func() { _ = f.Close() }, nil
}

// writePID overwrites in place, which also works when the run directory is full.
func writePID(f *os.File) error {
	n, err := f.WriteAt(fmt.Appendln(nil, os.Getpid()), 0)
	if err != nil {
		return err
	}
	return f.Truncate(int64(n))
}

type guardian struct {
	opts   Options
	store  *runstate.Store
	feeder *feeder
	// last is the last lease that could be read; a garbled one must not look like none.
	last runstate.Lease
	// flushedFor is the end of the last lease during which the disks were flushed.
	flushedFor time.Duration
	// orphanedAt is when the guardian first saw a postponed stop without an agent; 0 otherwise.
	orphanedAt time.Duration
	// notified says that the agent's exit, and every change of the lease but a renewal, ends the next sleep.
	notified bool
}

// limitPostponement makes a postponed stop begin when the agent is gone, so that the stop's timeout and the watchdog count from then.
func (g *guardian) limitPostponement(now time.Duration, agentLives bool) {
	if !g.last.Postponed || agentLives {
		g.orphanedAt = 0
		return
	}
	if g.orphanedAt == 0 {
		g.orphanedAt = now
	}
	g.last.StopAt = min(g.last.StopAt, g.orphanedAt)
}

// flush uses the rest of the lease to save unsynced writes, in case no agent follows the one that has exited.
func (g *guardian) flush() {
	if g.flushedFor == g.last.KeepingUntil {
		return
	}
	g.flushedFor = g.last.KeepingUntil
	records, _ := g.store.Resources() // stop reports unreadable records
	(&monitor.Reaper{Types: g.opts.Types, Log: g.opts.Log}).Flush(records)
}

// safe is said of a host on which nothing runs that would have to stop.
func (g *guardian) safe() time.Duration {
	g.feeder.allow(g.opts.Now() + safeFor)
	return idle
}

// look looks at the lease, acts if it is due, and returns when to look again.
func (g *guardian) look(ctx context.Context) time.Duration {
	lease, err := runstate.ReadLease(g.opts.RunDir)
	switch {
	case errors.Is(err, runstate.ErrNoLease):
		g.last = runstate.Lease{}
	case err != nil:
		g.notified = false
		g.opts.Log.Error(err, "Failed to read the agent's lease; using the last one read")
		if g.last == (runstate.Lease{}) {
			return idle // nothing is known of this host yet: it is not safe either
		}
	default:
		g.last = lease
	}
	fence := selfFence(g.last)
	g.feeder.configure(fence)
	if !g.last.Active {
		return g.pause(g.safe())
	}
	lock, err := runstate.ReadLock(g.opts.RunDir)
	if err != nil {
		g.opts.Log.Error(err, "Failed to read the guardian's lock")
	}
	now, agentLives := g.opts.Now(), alive(g.last)
	g.limitPostponement(now, agentLives)
	if lock.Burns(g.last.Generation) {
		// A guardian before this one has begun, and may not have ended.
		return g.stop(ctx, g.last, lock.Generation)
	}
	begins := g.last.StopBegins()
	g.feeder.allow(watchdog.LastFeed(begins, begins+fence, g.feeder.timeout()))
	g.notified = g.notified && agentLives
	if !agentLives && now < g.last.KeepingUntil {
		g.flush()
	}
	if due := Due(g.last, now, agentLives); now < due {
		// A lease may become shorter while nobody looks: when a vote record asks for more grants, or selfFence.timeout changes.
		return min(due-now, g.pause(min(fence/8, longestPoll)))
	}
	return g.act(ctx, g.last)
}

// Due is when the guardian acts: a quarter of selfFence.timeout after the stop should have begun, or three quarters when the agent lives and says
// that it is stopping everything itself. A stop is postponed only while the agent lives (O23).
func Due(l runstate.Lease, now time.Duration, agentLives bool) time.Duration {
	fence := selfFence(l)
	end := l.StopBegins()
	if l.Postponed && !agentLives {
		end = l.KeepingUntil
	}
	if l.Stopping && agentLives {
		// An agent that dies on the way is not waited for: this is asked again after a quarter.
		if early := end + fence/4; now < early {
			return early
		}
		return min(end+fence*3/4, now+fence/8)
	}
	return end + fence/4
}

func selfFence(l runstate.Lease) time.Duration {
	if l.SelfFence <= 0 {
		return defaultSelfFence
	}
	return l.SelfFence
}

// act burns the generation: the lock first, so that no agent that starts now adopts anything, then the agent, then all that runs.
func (g *guardian) act(ctx context.Context, l runstate.Lease) time.Duration {
	now := g.opts.Now()
	late := now - l.KeepingUntil
	logging.Warn(g.opts.Log, "The agent's lease expired and the agent did not stop its resources; stopping them",
		"generation", l.Generation, "lateBy", late.String(), "agent", l.PID)
	lock := runstate.Lock{
		Generation: l.Generation, BootID: l.BootID, At: now,
		Reason: fmt.Sprintf("the lease expired %s ago and the agent did not stop its resources", late),
	}
	if err := runstate.WriteLock(g.opts.RunDir, lock); err != nil {
		// Without the lock a new agent might adopt; what runs must stop all the same.
		g.opts.Log.Error(err, "locking")
	}
	g.seal(selfFence(l) / 20)
	// A new agent may have written itself into the lease before it could see the lock.
	if fresh, err := runstate.ReadLease(g.opts.RunDir); err == nil && fresh.PID != l.PID && fresh.Generation == l.Generation {
		kill(ctx, fresh, g.opts.Log)
	}
	kill(ctx, l, g.opts.Log)
	return g.stop(ctx, l, l.Generation)
}

// stop terminates what is recorded of the burnt generations, and returns when to look again.
func (g *guardian) stop(ctx context.Context, l runstate.Lease, burnt model.Generation) time.Duration {
	records, damage := g.store.Resources()
	for _, d := range damage {
		g.opts.Log.Error(d.Err, "Failed to read a run state record", "path", d.Path)
	}
	var mine []*runstate.Resource
	for _, r := range records {
		if r.Generation <= burnt {
			mine = append(mine, r)
		}
	}
	if len(mine)+len(damage) == 0 {
		return g.safe()
	}
	fence := selfFence(l)
	// A guardian that is itself late (the host was frozen) still gives each kill a moment.
	left := max(l.StopBegins()+fence-g.opts.Now(), fence/4)
	bounded, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	reaper := monitor.Reaper{
		Types: g.opts.Types, Store: g.store, CgroupRoot: g.opts.CgroupRoot, RunDir: g.opts.RunDir, Ordered: left / 3, Log: g.opts.Log,
	}
	leftovers := reaper.Reap(bounded, mine)
	if len(leftovers) == 0 && len(damage) > 0 && g.opts.Now() < l.StopBegins()+fence {
		return fence / 8 // who knows what it stands for; perhaps it can be read the next time
	}
	for _, d := range damage {
		leftovers = append(leftovers, monitor.Leftover{Message: "a run state record cannot be read: " + d.Error(), Unreadable: true})
	}
	if len(leftovers) == 0 {
		g.opts.Log.Info("All resources are stopped", "resources", len(mine), "after", (g.opts.Now() - l.KeepingUntil).String())
		return g.safe()
	}
	for _, left := range leftovers {
		logging.Warn(g.opts.Log, "Failed to stop a resource; it may still be running", "resource", left.Resource.String(), "type", left.Type, "message", left.Message)
	}
	if g.opts.Stuck != nil && ctx.Err() == nil {
		g.opts.Stuck(leftovers)
	}
	return again
}
