package genericapplication

import "github.com/quorate/quorate/pkg/resourcetype"

// FreezerPath implements resourcetype.Freezable.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	_, r, err := cgroupOf(inst)
	return r.Cgroup, err == nil
}
