package monitor

import (
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// peers returns Instance.Peers for an op on a resource. The group is locked.
func (g *group) peers(inst *resourcetype.Instance, op lifecycle.Op) []string {
	t, _ := g.monitor.opts.Types.Get(inst.Type) // an unknown type is nil
	pooled, ok := t.(resourcetype.Pooled)
	if !ok {
		return nil
	}
	name := pooled.Pool(inst.Spec)
	var pool []string
	if op == lifecycle.OpOnline {
		for _, d := range g.desired.Resources {
			if d.Type == inst.Type && pooled.Pool(d.Spec) == name {
				pool = append(pool, d.Resource.UID)
			}
		}
	} else {
		for uid, r := range g.resources {
			if r.record.Type == inst.Type && pooled.Pool(r.record.Spec) == name {
				pool = append(pool, uid)
			}
		}
	}
	return g.machine.Peers(inst.Resource.UID, op, pool)
}
