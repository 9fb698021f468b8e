package ocf

import (
	"github.com/quorate/quorate/pkg/internal/ocfcatalog"
)

// NeedsPacemaker returns an error that says why a packaged agent cannot work as an ordinary resource, and nil for all other agents.
func (a Agent) NeedsPacemaker() error { return a.Usable(false) }

// Usable returns an error that says why a packaged agent cannot work, with or without spec.ocf.promotable.
func (a Agent) Usable(promotable bool) error { return ocfcatalog.Usable(a.String(), promotable) }
