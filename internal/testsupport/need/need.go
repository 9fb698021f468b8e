// Package need skips tests that this machine cannot run, and names what is missing. The test gate turns such a skip into
// a failure on a machine that should have everything (docs/development/testing.md).
package need

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// Requirement returns what the machine lacks, worded to follow "needs". It returns "" if the requirement is met.
type Requirement func() string

// NoSkip belongs in the environment of a test that another test runs in a child process. It makes Test fail instead of
// skip, because the parent would take a skip for a pass.
const NoSkip = "QUORATE_TEST_NO_SKIP=1"

// Test skips the test unless all requirements are met.
func Test(t testing.TB, requirements ...Requirement) {
	t.Helper()
	missing := All(requirements...)()
	if missing == "" {
		return
	}
	if slices.Contains(os.Environ(), NoSkip) {
		t.Fatal("needs " + missing)
	}
	t.Skip("needs " + missing)
}

// Package is Test for a TestMain: it exits the process, and so skips the whole package.
func Package(requirements ...Requirement) {
	if missing := All(requirements...)(); missing != "" {
		fmt.Println("SKIP: needs " + missing)
		os.Exit(0)
	}
}

// All combines requirements. It reports the first that is not met.
func All(requirements ...Requirement) Requirement {
	return func() string {
		for _, requirement := range requirements {
			if missing := requirement(); missing != "" {
				return missing
			}
		}
		return ""
	}
}

// Programs requires programs on the PATH, or at the given absolute paths.
func Programs(names ...string) Requirement {
	return func() string {
		for _, name := range names {
			if _, err := exec.LookPath(name); err != nil {
				return "the program " + name
			}
		}
		return ""
	}
}

// Installed requires a Debian package, which is recognised by a file that matches the pattern.
func Installed(debianPackage, pattern string) Requirement {
	return func() string {
		if found, _ := filepath.Glob(pattern); len(found) == 0 {
			return "the package " + debianPackage
		}
		return ""
	}
}

// Built requires a file that a make target puts into bin.
func Built(name, target string) Requirement { return inDirectory("QUORATE_BIN", name, target) }

// Programs that the make targets provide.
var (
	Binaries    = Built("quorate-agent", "build")
	APIServer   = inDirectory("KUBEBUILDER_ASSETS", "kube-apiserver", "controlplane")
	Helm        = inDirectory("KUBEBUILDER_ASSETS", "helm", "helm")
	FenceAgents = Installed("fence-agents", "/usr/sbin/fence_dummy")
	OCFAgents   = Installed("resource-agents", "/usr/lib/ocf/resource.d/heartbeat/Dummy")
)

// inDirectory has no default for the variable, so that a plain go test never runs outdated binaries from bin.
func inDirectory(variable, name, target string) Requirement {
	return func() string {
		directory := os.Getenv(variable)
		if _, err := os.Stat(filepath.Join(directory, name)); directory == "" || err != nil {
			return fmt.Sprintf("%s in $%s (make %s)", name, variable, target)
		}
		return ""
	}
}
