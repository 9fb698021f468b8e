package lab

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/test/internal/form"
)

// completeInstall checks the form of installation, and finds the packages of a standalone cluster.
func completeInstall(o *Options) error {
	if o.Install != form.Standalone {
		return form.Check("--install", o.Install)
	}
	setsDaemons := o.NoAgents || o.Package != "" || len(o.AgentArgs) > 0 || len(o.ManagerArgs) > 0
	if setsDaemons || o.Kubelet || o.APIOnHosts > 0 {
		return errors.New("a standalone cluster runs its own API server, manager and agents: " +
			"omit --kubelet, --api-on-hosts, --no-agents, --package, --agent-arg and --manager-arg")
	}
	o.Packages = cmp.Or(o.Packages, filepath.Join(repository(), "bin", "packages"))
	for _, name := range []string{"quorate", "quorate-arbiter"} {
		if found, _ := filepath.Glob(filepath.Join(o.Packages, name+"_*.deb")); len(found) == 0 {
			return fmt.Errorf("%s has no package %s: build it with make lab INSTALL=standalone", o.Packages, name)
		}
	}
	return nil
}
