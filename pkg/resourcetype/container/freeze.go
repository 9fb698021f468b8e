package container

import "github.com/quorate/quorate/pkg/resourcetype"

// FreezerPath implements resourcetype.Freezable.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	r, _, err := recorded(inst)
	return r.Cgroup, err == nil
}
