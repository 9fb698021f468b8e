package cluster

import (
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/membership"
)

// An older host stands for an agent of functional level 3 during an upgrade. It runs the current code without the two
// parts that its peers rely on: it never refuses an exclusion, and it neither sends nor reads relayed reports.

func (n *node) setWait(source string, w membership.Wait) {
	if n.older {
		w.Indispensable = false
	}
	n.host.SetWait(source, w)
}

// understood reports whether both hosts know a message.
func understood(m *autonomy.Message, from, to *node) bool {
	relayed := m.Session.Serial == 0 && m.Follow != nil && m.Follow.Report != nil
	return !relayed || !from.older && !to.older
}
