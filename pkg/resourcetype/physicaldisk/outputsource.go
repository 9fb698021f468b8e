package physicaldisk

import (
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Output implements resourcetype.OutputProvider. The log holds what the file system tools print.
func (*Type) Output(inst *resourcetype.Instance) resourcetype.OutputSource {
	return resourcetype.OutputSource{File: outlog.Path(inst)}
}
