package genericapplication

import (
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

func outputOf(inst *resourcetype.Instance) string {
	out, _ := os.ReadFile(outlog.Path(inst))
	return string(out)
}

func awaitOutput(inst *resourcetype.Instance, text string) {
	for end := time.Now().Add(time.Minute); !strings.Contains(outputOf(inst), text) && time.Now().Before(end); {
		time.Sleep(5 * time.Millisecond)
	}
}

func TestHooksCannotBlockOrFail(t *testing.T) {
	for _, hook := range []string{`["false"]`, `["/no/such/hook"]`, `["sleep","1000"]`} {
		inst := instance(t, shell("exec sleep 1000", `"postStart":`+hook, `"preStop":`+hook, `"stop":{"timeout":"50ms"}`))
		app := New()
		must(t, app.Online(t.Context(), inst))
		must(t, app.IsAlive(t.Context(), inst))
		must(t, app.Offline(t.Context(), inst))
		noCgroup(t, inst)
	}
}

func TestHooksRunOnceAcrossAgents(t *testing.T) {
	dir := t.TempDir()
	inst := instance(t, shell("exec sleep 1000", `"workingDir":"`+dir+`"`, `"postStart":["echo","$started"]`,
		`"preStop":["sh","-c","echo stopping; until [ -e go ]; do sleep 0.01; done; echo stopped"]`))
	must(t, New().Online(t.Context(), inst))
	awaitOutput(inst, "started")
	exiting, exit := context.WithCancelCause(t.Context())
	exit(proc.ErrDetached)
	if New().Offline(exiting, inst) == nil {
		t.Fatal("the stop has not waited for its hook")
	}
	must(t, os.WriteFile(dir+"/go", nil, 0o600))
	inst.Resumed = true
	must(t, New().Offline(t.Context(), inst))
	if got := outputOf(inst); got != "$started\nstopping\nstopped\n" {
		t.Errorf("the hooks printed %q", got)
	}
}
