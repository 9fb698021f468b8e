// Package early favours the agent while it starts. Whoever was killed has less than its lease to be heard again, and on a busy host most of
// that goes to the initialisation of the packages that the agent is made of, before main. Go initialises this one, which needs
// none of them, among the first. The child that probes the state directory also begins and ends here.
package early

import (
	"os"

	"github.com/quorate/quorate/internal/diskhealth"
	"github.com/quorate/quorate/pkg/niceness"
)

// What a host refuses here it refuses once more when package nodeagent asks for it, which tells of it. Until then the agent starts no child,
// which would be favoured too.
func init() {
	diskhealth.ServeIfChild()
	if len(os.Args) > 1 && os.Args[1] == "run" {
		_, _ = niceness.OwnSession(), niceness.Threads()
	}
}
