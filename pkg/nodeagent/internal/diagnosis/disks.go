package diagnosis

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/filesystem"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
)

// maxDiskProblems leaves room for other problems in the Node's status.
const maxDiskProblems = 16

// FullDisks returns a problem for each online resource whose type has reported a full or nearly full file system. A report keeps
// only the text of that error.
func FullDisks(reports []monitor.GroupReport) []v1alpha1.AgentProblem {
	var list []v1alpha1.AgentProblem
	for i := range reports {
		for _, r := range reports[i].Resources {
			full := strings.HasPrefix(r.Message, filesystem.ErrFull.Error()) || strings.HasPrefix(r.Message, filesystem.ErrNearlyFull.Error())
			if full && r.State == model.ResourceOnline && len(list) < maxDiskProblems {
				list = append(list, v1alpha1.AgentProblem{
					Reason: v1alpha1.ProblemDataDiskFull, Object: reports[i].Group.Namespace + "/" + r.Name, Message: r.Message,
				})
			}
		}
	}
	return list
}
