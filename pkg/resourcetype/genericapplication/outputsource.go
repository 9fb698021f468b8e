package genericapplication

import (
	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Output implements resourcetype.OutputProvider.
func (*Type) Output(inst *resourcetype.Instance) resourcetype.OutputSource {
	if p, err := params(inst); err == nil && p.Output == v1alpha1.OutputJournal {
		return resourcetype.OutputSource{Identifier: identifier(inst)}
	}
	return resourcetype.OutputSource{File: outlog.Path(inst)}
}
