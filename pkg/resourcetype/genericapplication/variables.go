package genericapplication

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/pkg/pidfd"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// variablesFile keeps the values from Secrets with which an application was started, for its command probes. The Secret may
// change later, and a program that sets its title overwrites the copy in /proc.
var variablesFile = durable.JSON[startVariables]{Format: 1, Volatile: true}

type startVariables struct {
	Values map[string]string `json:"values"`
}

func variablesPath(inst *resourcetype.Instance) string {
	return filepath.Join(inst.RunDir, "variables", filepath.Base(inst.Resource.UID))
}

func keepVariables(inst *resourcetype.Instance) error {
	if len(inst.Variables) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(variablesPath(inst)), 0o700); err != nil {
		return err
	}
	return variablesFile.Write(variablesPath(inst), startVariables{Values: inst.Variables})
}

func forgetVariables(inst *resourcetype.Instance) {
	_ = os.Remove(variablesPath(inst)) // most applications have none
}

// keptVariables returns the values with which the application was started. If an older agent started it, or the file was
// deleted, only the process has them.
func keptVariables(inst *resourcetype.Instance, r *record) map[string]string {
	if kept, err := variablesFile.Read(variablesPath(inst)); err == nil {
		return kept.Values
	}
	values := map[string]string{}
	if started, err := pidfd.StartTime(r.PID); err != nil || started != r.StartTime {
		return values
	}
	raw, _ := os.ReadFile(fmt.Sprintf("/proc/%d/environ", r.PID)) // a process that has just exited has no variables
	for entry := range strings.SplitSeq(string(raw), "\x00") {
		name, value, _ := strings.Cut(entry, "=")
		values[name] = value
	}
	return values
}
