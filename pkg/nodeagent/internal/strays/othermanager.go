package strays

import (
	"os"
	"path/filepath"
	"strings"
)

// otherManagers are the cluster managers from which groups are migrated, and to which they can return.
var otherManagers = []struct{ name, config, process string }{
	{"Pacemaker", "var/lib/pacemaker/cib/cib.xml", "pacemakerd"},
	{"keepalived", "etc/keepalived/keepalived.conf", "keepalived"},
}

// OtherManager names another cluster manager that is configured or running on the host whose file system is at root, or returns "".
// The configuration counts because that manager may start after the agent.
func OtherManager(root string) string {
	for _, m := range otherManagers {
		if _, err := os.Stat(filepath.Join(root, m.config)); err == nil {
			return m.name
		}
	}
	processes, _ := filepath.Glob(filepath.Join(root, "proc/[0-9]*")) // the pattern is valid
	for _, dir := range processes {
		comm, _ := os.ReadFile(filepath.Join(dir, "comm")) // the process may have exited
		for _, m := range otherManagers {
			if strings.TrimSpace(string(comm)) == m.process {
				return m.name
			}
		}
	}
	return ""
}
