package state

import (
	"hash/fnv"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
)

// WitnessSettings is a witness as the QuorumConfig names it. Exactly one of Device, Path, Lease and URL is set.
type WitnessSettings struct {
	// Device of a disk witness.
	Device string `json:"device,omitempty"`
	// Path of the directory of a file-share witness.
	Path string `json:"path,omitempty"`
	// Namespace and Lease name a Lease on the API server that Kubeconfig reaches.
	Namespace  string `json:"namespace,omitempty"`
	Lease      string `json:"lease,omitempty"`
	Kubeconfig []byte `json:"kubeconfig,omitempty"`
	// URL, Fingerprint and Key are the cluster's account on an arbiter, and Interval is the time between polls.
	URL         string        `json:"url,omitempty"`
	Fingerprint string        `json:"fingerprint,omitempty"`
	Key         []byte        `json:"key,omitempty"`
	Interval    time.Duration `json:"interval,omitempty"`
}

// String names it for messages.
func (w *WitnessSettings) String() string {
	switch {
	case w.Device != "":
		return "disk " + w.Device
	case w.Path != "":
		return "file share " + w.Path
	case w.URL != "":
		return "arbiter " + w.URL
	default:
		return "Lease " + w.Namespace + "/" + w.Lease
	}
}

// WitnessID identifies a configured witness; it is 0 for nil. The credential is left out, so rotating it keeps the id.
func WitnessID(w *WitnessSettings) uint32 {
	if w == nil {
		return 0
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(w.String())) // a hash never fails
	if w.Interval != 0 {
		return membership.IntervalID(h.Sum32(), w.Interval)
	}
	return max(1, h.Sum32())
}

// witnessFrom reads a QuorumConfig.
func witnessFrom(q *v1alpha1.QuorumConfig, secrets Credentials) (w *WitnessSettings, only bool) {
	if q == nil || q.Spec.Witness == nil || q.Spec.Mode == "" || q.Spec.Mode == v1alpha1.QuorumNodeMajority {
		return nil, false
	}
	switch s := q.Spec.Witness; {
	case s.Disk != nil:
		return &WitnessSettings{Device: s.Disk.Device}, q.Spec.Mode == v1alpha1.QuorumDiskOnly
	case s.FileShare != nil:
		return &WitnessSettings{Path: s.FileShare.Path}, false
	case s.Lease != nil:
		return &WitnessSettings{Namespace: s.Lease.Namespace, Lease: s.Lease.Name, Kubeconfig: secrets.Kubeconfig}, false
	case s.Arbiter != nil:
		w = &WitnessSettings{URL: s.Arbiter.URL, Fingerprint: s.Arbiter.Fingerprint, Key: secrets.ArbiterKey, Interval: v1alpha1.DefaultArbiterInterval}
		if s.Arbiter.Interval != nil {
			w.Interval = s.Arbiter.Interval.Duration
		}
		return w, false
	}
	return nil, false
}

// KeepWitnesses adds to s the witnesses that are no longer configured but which a vote record still names. They stay held
// until the next record is committed, so that changing the witness leaves no gap.
func KeepWitnesses(s *Settings, before *Settings, now *Snapshot) {
	if before == nil {
		return
	}
	earlier := before.EarlierWitnesses
	if before.Witness != nil {
		earlier = append(slices.Clone(earlier), *before.Witness)
	}
	for _, w := range earlier {
		named := now.Committed != nil && membership.ConfiguredWitness(now.Committed.Witness) == WitnessID(&w) ||
			now.Tentative != nil && membership.ConfiguredWitness(now.Tentative.Witness) == WitnessID(&w)
		known := func(o WitnessSettings) bool { return WitnessID(&o) == WitnessID(&w) }
		if named && WitnessID(&w) != WitnessID(s.Witness) && !slices.ContainsFunc(s.EarlierWitnesses, known) {
			s.EarlierWitnesses = append(s.EarlierWitnesses, w)
		}
	}
}

// WitnessName returns the name of the witness with a configured id, or "" if it is unknown.
func WitnessName(s *Settings, id uint32) string {
	for _, known := range s.EarlierWitnesses {
		if WitnessID(&known) == id {
			return known.String()
		}
	}
	if s.Witness != nil && WitnessID(s.Witness) == id {
		return s.Witness.String()
	}
	return ""
}

// witnessConfig is the machine's part of the settings.
func (s *Settings) witnessConfig() membership.WitnessConfig {
	c := membership.WitnessConfig{ID: WitnessID(s.Witness), Only: s.WitnessOnly}
	addInterval(&c, s.Witness)
	for i := range s.EarlierWitnesses {
		addInterval(&c, &s.EarlierWitnesses[i])
		c.Earlier = append(c.Earlier, WitnessID(&s.EarlierWitnesses[i]))
	}
	return c
}

func addInterval(c *membership.WitnessConfig, w *WitnessSettings) {
	if w == nil || w.Interval == 0 {
		return
	}
	if c.Intervals == nil {
		c.Intervals = map[uint32]time.Duration{}
	}
	c.Intervals[WitnessID(w)] = w.Interval
}
