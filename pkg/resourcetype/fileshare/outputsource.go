package fileshare

import "github.com/quorate/quorate/pkg/resourcetype"

// Output implements resourcetype.OutputProvider. The shares of one group and protocol have one server, and therefore one log.
func (t *Type) Output(inst *resourcetype.Instance) resourcetype.OutputSource {
	s, err := t.shareOf(inst)
	if err != nil {
		return resourcetype.OutputSource{}
	}
	return resourcetype.OutputSource{File: s.logPath}
}
