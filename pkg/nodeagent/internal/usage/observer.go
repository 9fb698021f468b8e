// Package usage learns from the kernel which files the workloads on this host read and write. It changes nothing, and
// reads no workload's file. docs/design/failover-checks.md explains the method and its limits.
package usage

import (
	"context"
	"maps"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/moby/sys/mountinfo"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/runstate"
)

const (
	// FileName is the name of the records in the run directory.
	FileName = "usage.json"
	// scanInterval is the time between two scans of a workload's open files.
	scanInterval = 30 * time.Second
	// settledAge is the age at which a process is taken for the server itself, and not for a step of its start.
	settledAge = 5 * time.Second
)

type savedRecords struct {
	Workloads map[string]record `json:"workloads"`
}

var recordsFile = durable.JSON[savedRecords]{Format: 1, Volatile: true}

// Workload is a resource whose processes may run on this host.
type Workload struct {
	UID string
	// Cgroups are the directories of its control groups.
	Cgroups []string
	// Started says that its start is complete.
	Started bool
	// Elsewhere says that the API names another owner, or none. While the API is down, a group can start here without
	// a change of that status, so the observer still follows the workload if it has processes on this host.
	Elsewhere bool
	// Disks are the mount points of its group's disks.
	Disks []string
	// Skips reports whether a path follows the group, or was accepted by an operator. Accepts reports only the latter.
	Skips, Accepts func(path string) bool
}

// Use is what a workload needs of this host, and what it leaves there.
type Use struct {
	// Inputs are the configuration and content that it has read. Each is a file or a whole directory.
	Inputs   []string
	Software []Software
	Users    []string
	// Settings are the files and directories in /etc that its start has read, each with the round of its last use. They
	// include those that follow the group. The map is valid until the next round.
	Settings map[string]time.Duration
	// Data are the places on the host's own file systems at which it keeps lasting data.
	Data []string
	// NamedAfterHost are the names on the group's disks that contain this host's name.
	NamedAfterHost []string
	// Listens are the addresses at which it accepts TCP connections.
	Listens []netip.AddrPort
	// Incomplete says why something may be missing until the workload's next start.
	Incomplete string
}

// Host describes the surroundings of the workloads.
type Host struct {
	// MayRun says that a workload runs here or can start here.
	MayRun bool
	// IsDisk reports whether a resource mounts something at a path.
	IsDisk func(mountPoint string) bool
}

// Observer follows the workloads of one host.
type Observer struct {
	path     string
	listener listener
	wake     chan struct{}
	// Tests shorten these times.
	scanInterval, settledAge time.Duration

	// The rest belongs to Observe.
	workloads map[string]*tracker
	mounts    mountTable
	mountsAt  time.Duration
	packages  packages
	// unclaimed are the last round's events of other processes. Their workload may only now become known.
	unclaimed accesses
	// unclaimedSince is the time of the round before the last, at which those events begin.
	unclaimedSince, lastRound time.Duration
	// listeners reads the kernel's table at most once in a round.
	listeners func() []Listener
}

// New returns an observer that keeps its records in a file. It does no I/O.
func New(path string) *Observer {
	o := &Observer{path: path, wake: make(chan struct{}, 1), packages: packages{}}
	o.scanInterval = scanInterval
	o.settledAge = settledAge
	o.listener.marks = []mark{{"/", true}}
	return o
}

// Run listens until ctx ends. It begins before the first round, because a workload may start right after a boot.
func (o *Observer) Run(ctx context.Context) {
	defer o.listener.close()
	for {
		o.listener.expect()
		select {
		case <-ctx.Done():
			return
		case <-o.wake:
		}
	}
}

// Expect announces that a workload may be about to start. It does not block.
func (o *Observer) Expect() {
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// Observe runs one round. It returns what each running workload uses, by UID, and whether the round had to skip events.
func (o *Observer) Observe(host Host, workloads []Workload) (uses map[string]*Use, sampled bool) {
	now := runstate.BootTime()
	if o.workloads == nil {
		o.load(now)
	}
	if host.MayRun && (o.mountsAt == 0 || now-o.mountsAt >= scanInterval) {
		o.readMounts(host, now)
	}
	events, covered := o.listener.collect(o.mounts.marks, host.MayRun)
	o.listeners = sync.OnceValue(Listeners)

	current := map[string]*tracker{}
	uses = map[string]*Use{}
	changed := false
	for _, w := range workloads {
		pids, err := processesIn(w.Cgroups)
		if w.Elsewhere && err == nil && len(pids) == 0 {
			continue
		}

		t := o.workloads[w.UID]
		if t == nil {
			t = &tracker{record: newRecord(), knownSince: o.unclaimedSince}
		}
		current[w.UID] = t

		if err == nil {
			t.absorb(w, pids, now, o.unclaimed, events)
			changed = o.refresh(t, w, pids, covered, now) || changed
		}
		if t.use != nil {
			uses[w.UID] = t.use
		}
	}

	o.keepRunning(current)

	changed = changed || len(current) != len(o.workloads)
	o.workloads = current
	o.unclaimed = events
	o.unclaimedSince = o.lastRound
	o.lastRound = now
	if changed {
		o.Save()
	}
	return uses, covered.gap
}

// keepRunning adds the workloads that the round has not listed, but that still run. The list is incomplete while the API
// is rebuilt, and a lost record cannot be made again without a restart of its workload.
func (o *Observer) keepRunning(current map[string]*tracker) {
	for uid, t := range o.workloads {
		if current[uid] == nil && t.Leader.runs() {
			current[uid] = t
		}
	}
}

// Followed returns the UIDs of the workloads that have a record after the last round.
func (o *Observer) Followed() []string { return slices.Collect(maps.Keys(o.workloads)) }

func (o *Observer) readMounts(host Host, now time.Duration) {
	mounts, err := mountinfo.GetMounts(nil)
	if err != nil {
		return // the last table stands
	}
	o.mounts = newMountTable(mounts, host.IsDisk)
	o.mountsAt = now
}

func processesIn(cgroups []string) (map[string][]int, error) {
	found := map[string][]int{}
	for _, dir := range cgroups {
		pids, err := cgroup.At(dir).Processes()
		if err != nil {
			return nil, err
		}
		if len(pids) > 0 {
			found[dir] = pids
		}
	}
	return found, nil
}

// refresh brings a workload's Use up to date, and reports whether its record should be saved.
func (o *Observer) refresh(t *tracker, w Workload, processes map[string][]int, covered coverage, now time.Duration) bool {
	pids := slices.Concat(slices.Collect(maps.Values(processes))...)
	slices.Sort(pids)
	if !w.Started || !t.settle(pids, covered, now, o.settledAge) {
		return false
	}

	if t.scannedAt == 0 || now-t.scannedAt >= o.scanInterval {
		host, _ := os.Hostname() // without a name, nothing is named after it
		t.scan(w, processes, o.mounts, host, now)
		t.listens = addressesOf(t.sockets, o.listeners)
	}
	if !t.news && t.scannedAt != now && !t.awaitsCheck() {
		return false
	}

	started := t.startOf(processes)
	data := t.checkWritten(started, w.Skips)
	inputs := t.existingInputs(started, data, w.Skips)
	save := t.news || t.use == nil || !slices.Equal(data, t.use.Data)
	if t.use == nil || t.news || !slices.Equal(inputs, t.inputs) {
		t.inputs = inputs
		t.links = linksTo(inputs, w.Skips)
	}

	installed := slices.Collect(maps.Keys(t.Software))
	o.packages.learn(installed)
	software := o.packages.summarize(installed, w.Skips)

	t.use = &Use{
		Inputs: slices.Concat(inputs, t.links), Software: slices.Concat(t.logDirs, software), Users: t.users,
		Data: data, NamedAfterHost: t.named, Listens: t.listens, Settings: t.Settings, Incomplete: t.incomplete(covered),
	}

	t.news = false
	return save
}

// load continues the records of the previous agent. Without them, the workloads' starts count as not observed.
func (o *Observer) load(now time.Duration) {
	o.workloads = map[string]*tracker{}
	saved, _ := recordsFile.Read(o.path)
	for uid, r := range saved.Workloads {
		if r.Inputs != nil && r.Software != nil && r.Written != nil && r.AliveAt <= now {
			o.workloads[uid] = &tracker{record: r}
		}
	}
}

// Save writes the records. Before the first round, it leaves those of the previous agent alone. It must not run beside Observe.
func (o *Observer) Save() {
	if o.workloads == nil {
		return
	}

	saved := savedRecords{Workloads: map[string]record{}}
	used := packages{}
	for uid, t := range o.workloads {
		saved.Workloads[uid] = t.record
		for path := range t.Software {
			if name, known := o.packages[path]; known {
				used[path] = name
			}
		}
	}
	o.packages = used
	_ = recordsFile.Write(o.path, saved) // only the next agent needs the file, and it reports what it has not seen
}
