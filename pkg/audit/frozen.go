package audit

import (
	"fmt"
	"time"
)

// defaultInterval is the CRD's default of heartbeat.interval.
const defaultInterval = 250 * time.Millisecond

// runningProcesses names the processes of resources that are not frozen.
func (h *Host) runningProcesses() []string {
	var facts []string
	for _, p := range h.Processes {
		if p.Resource != "" && !p.Frozen {
			facts = append(facts, fmt.Sprintf("process %d (%s) is not frozen", p.PID, p.Name))
		}
	}
	return facts
}

// waitsFrozen reports whether the host waits out a blackout with all its processes frozen (O22). Its mounts and addresses remain; the
// rules about disks and answers check that they are fenced.
func (h *Host) waitsFrozen() bool {
	return h.Lease != nil && h.Lease.Left < 0 && -h.Lease.Left < h.Lease.Witness && len(h.runningProcesses()) == 0
}

// runningTime is how long after the end of its lease a host's processes may still run. A lease that was prolonged by more than a
// challenge for the witness allows only frozen ones.
func (s *scene) runningTime(l *Lease) time.Duration {
	if s.Objects == nil || s.Objects.Cluster == nil {
		return l.SelfFence + l.Witness
	}
	interval := defaultInterval
	if i := s.Objects.Cluster.Spec.Heartbeat.Interval; i != nil {
		interval = i.Duration
	}
	return l.SelfFence + min(l.Witness, 3*interval*103/100)
}
