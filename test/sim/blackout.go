package sim

import (
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// CutAll stops all heartbeats.
func (w *World) CutAll() {
	w.trace("net    blackout")
	for _, h := range w.Hosts {
		w.Isolate(h.id, -1)
	}
}

// Connect restores all links among the named hosts.
func (w *World) Connect(ids ...model.NodeID) {
	w.trace("net    connects %v", ids)
	for _, a := range ids {
		for _, b := range ids {
			w.Mend(a, b, -1)
		}
	}
}

// blackoutFor cuts all links. After d the hosts return in random order, over up to 1.5 s.
func (w *World) blackoutFor(d time.Duration) {
	w.CutAll()
	spread := w.between(0, 1500*time.Millisecond)
	var back []model.NodeID
	for _, h := range w.Hosts {
		w.After(d+w.between(0, spread), func() {
			back = append(back, h.id)
			w.Connect(back...)
		})
	}
}

// Abandon ends the host's blackout, and with it the generation.
func (h *Host) Abandon() {
	if !h.frozen {
		h.step(h.machine.Abandon)
	}
}
