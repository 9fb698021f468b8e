package genericservice

import "github.com/quorate/quorate/pkg/resourcetype"

// CgroupPath implements resourcetype.Enclosed.
func (t *Type) CgroupPath(inst *resourcetype.Instance) string {
	s, err := t.subject(inst)
	if err != nil {
		return ""
	}
	return s.record.Cgroup
}
