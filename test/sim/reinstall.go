package sim

import (
	"slices"

	"github.com/quorate/quorate/pkg/quorum"
)

// reinstall reboots on empty disks all hosts that no binding record names as voters.
func (w *World) reinstall() {
	records := w.bindingRecords()
	for _, h := range w.Hosts {
		if !slices.ContainsFunc(records, func(r *quorum.Record) bool { return r.HasVoter(h.id) }) {
			w.reboot(h, true)
		}
	}
}

// bindingRecords returns the highest committed record on any disk, and every higher record that a host knows.
func (w *World) bindingRecords() []*quorum.Record {
	var committed *quorum.Record
	var known []*quorum.Record
	for _, h := range w.Hosts {
		status := h.Status()
		known = append(known, status.Committed, status.Tentative)
		if h.disk == nil {
			continue
		}

		known = append(known, h.disk.Committed, h.disk.Tentative)
		if quorum.Compare(h.disk.Committed, committed) > 0 {
			committed = h.disk.Committed
		}
	}

	return slices.DeleteFunc(known, func(r *quorum.Record) bool { return quorum.Compare(r, committed) < 0 })
}
