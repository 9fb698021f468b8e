package structure

import (
	"bytes"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// processStarters are the files and directories that may start a process without package proc, and why.
var processStarters = map[string]string{
	"internal/proc/":   "it is the runner",
	"cmd/agent/lvm.go": "the operator's LVM command needs the terminal",
	"cmd/kubectl-quorate/internal/recovery/restore.go": "the CLI also runs on systems other than Linux",
	"cmd/kubectl-quorate/internal/roll/execute.go":     "the operator's command needs the terminal, also on systems other than Linux",
	"internal/containerinit/":                          "process 1 of a container reaps all children itself",
	"internal/diskhealth/child.go":                     "the probing child is the agent's binary, and keeps its OOM score",
	"pkg/nodeagent/internal/process/supervisor.go":     "the guardian is the agent's binary, and keeps its OOM score",
	"pkg/nodeagent/types.go":                           "a monitor process is the agent's binary, and keeps its OOM score",
	"pkg/onhost/":                                      "it starts the agent in the host's namespaces",
	"pkg/addressguard/netpair/":                        "only tests use it",
}

var (
	processStart = regexp.MustCompile(`exec\.Command(Context)?\(|[^*]exec\.Cmd\{|new\(exec\.Cmd\)|StartProcess\(|ForkExec\(`)
	productCode  = regexp.MustCompile(`^(api|cmd|controllers|internal|pkg)/`)
	testCode     = regexp.MustCompile(`_test\.go$|(test|testsupport|testdata)/`)
)

// Each place that started a process once chose its own precautions, and they disagreed.
func TestProcessesStartThroughPackageProc(t *testing.T) {
	used := map[string]bool{}
	walk(t, ".go", func(path string, content []byte) {
		path, _ = filepath.Rel(root, path)
		isProduct := productCode.MatchString(path) && !testCode.MatchString(path)
		mayStart := slices.ContainsFunc([]string{`"os/exec"`, "StartProcess", "ForkExec"}, func(word string) bool { // faster than the expression
			return bytes.Contains(content, []byte(word))
		})
		if !isProduct || !mayStart || !processStart.Match(content) {
			return
		}
		for exception := range processStarters {
			if strings.HasPrefix(path, exception) {
				used[exception] = true
				return
			}
		}
		t.Errorf("%s starts a process: use Run, Start or Job of internal/proc", path)
	})
	for exception := range processStarters {
		if !used[exception] {
			t.Errorf("%s no longer starts a process: remove its exception", exception)
		}
	}
}
