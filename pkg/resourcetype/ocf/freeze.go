package ocf

import (
	"slices"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// daemonAgents are the agents of the provider heartbeat whose whole service is the processes that they start. Any other agent may
// also configure the kernel or another daemon, as nfsserver does, and freezing would leave that part active.
var daemonAgents = []string{"anything", "apache", "mariadb", "mysql", "named", "nginx", "pgsql", "postfix", "redis", "rsyncd", "slapd", "tomcat"}

// FreezerPath implements resourcetype.Freezable. A resource without processes of its own lives in the kernel or in another daemon, and
// only its agent can stop it.
func (t *Type) FreezerPath(inst *resourcetype.Instance) (string, bool) {
	s, err := t.subject(inst)
	if err != nil || s.promotable() { // an instance's notify actions would hang in a frozen cgroup
		return "", false
	}
	onlyProcesses := s.agent.Provider == "heartbeat" && slices.Contains(daemonAgents, s.agent.Name)
	populated, err := s.cgroup.Populated()
	return s.cgroup.Path(), err == nil && populated && onlyProcesses
}
