package custom

import (
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Output implements resourcetype.OutputProvider. The log holds what the driver and its daemons print, without secrets.
func (*Type) Output(inst *resourcetype.Instance) resourcetype.OutputSource {
	return resourcetype.OutputSource{File: outlog.Path(inst)}
}
