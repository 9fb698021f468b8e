package monitor

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/lifecycle"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/runstate"
)

// scriptHost runs one real application. Its script notes events in the file events, and waits for files that the test creates.
type scriptHost struct {
	t         *testing.T
	dir, root string
	m         *Monitor
	desired   GroupDesired
}

func newScriptHost(t *testing.T, mode, script string, health map[string]any) *scriptHost {
	t.Helper()
	need.Test(t, need.Cgroups)
	h := &scriptHost{t: t, dir: t.TempDir(), root: cgrouptest.Root(t)}
	spec, err := json.Marshal(map[string]any{"type": "GenericApplication", "health": health, "genericApplication": map[string]any{
		"mode": mode, "workingDir": h.dir, "stop": map[string]any{"timeout": "2m"},
		"command": []string{"/bin/sh", "-c", `await() { until [ -e $1 ]; do sleep 0.02; done; }; echo start >>events; ` + script},
	}})
	if err != nil {
		t.Fatal(err)
	}
	h.desired = GroupDesired{
		Group: resourcetype.Identity{UID: "uid-group", Namespace: "demo", Name: "group"}, Run: true, Epoch: 1,
		Resources: []ResourceDesired{{
			Resource: resourcetype.Identity{UID: "uid-app", Namespace: "demo", Name: "app"}, Type: "GenericApplication", Spec: spec, Online: true,
		}},
	}
	t.Cleanup(func() {
		h.m.StopAll(t.Context(), 0)
		h.m.Close()
		_ = cgroup.At(h.root).Signal(9)
	})
	h.nextAgent()
	return h
}

func (h *scriptHost) nextAgent() {
	h.t.Helper()
	store, err := runstate.Open(filepath.Join(h.dir, "run"), filepath.Join(h.dir, "state"))
	if err != nil {
		h.t.Fatal(err)
	}
	h.m, err = New(Options{
		Types: realTypes(), Store: store, MayAct: func() error { return nil }, NodeName: "node-a", Node: 1, Generation: 1,
		CgroupRoot: h.root, Log: logr.Discard(),
	})
	if err != nil {
		h.t.Fatal(err)
	}
	if _, err := h.m.Adopt(); err != nil {
		h.t.Fatal(err)
	}
	h.apply()
}

func (h *scriptHost) apply() {
	h.t.Helper()
	if err := h.m.Apply(h.desired); err != nil {
		h.t.Fatal(err)
	}
}

func (h *scriptHost) events() string {
	raw, _ := os.ReadFile(filepath.Join(h.dir, "events"))
	return strings.Join(strings.Fields(string(raw)), " ")
}

func (h *scriptHost) allow(file string) {
	h.t.Helper()
	if err := os.WriteFile(filepath.Join(h.dir, file), nil, 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// await waits for exactly these events, the state, and a message that contains the text.
func (h *scriptHost) await(events string, state model.ResourceState, text string) {
	h.t.Helper()
	var got lifecycle.ResourceReport
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		got = h.m.Reports()[0].Resources[0]
		if h.events() == events && got.State == state && strings.Contains(got.Message, text) {
			return
		}
	}
	h.t.Fatalf("events %q and %+v; want %q, %s and %q", h.events(), got, events, state, text)
}

func TestAgentRestartInterruptsNoStartOrStop(t *testing.T) {
	health := map[string]any{"isAlive": map[string]any{"exec": map[string]any{"command": []string{"/bin/test", "-e", "ready"}}}}
	h := newScriptHost(t, "Daemon", `trap 'echo signal >>events; touch stopping' TERM; await stopping; await saved; echo saved >>events`, health)
	h.await("start", model.ResourceOnlinePending, "started")
	h.m.Close()
	h.nextAgent()
	h.await("start", model.ResourceOnlinePending, "started")
	h.allow("ready")
	h.await("start", model.ResourceOnline, "")

	h.desired.Run, h.desired.Epoch = false, 2
	h.apply()
	h.await("start signal", model.ResourceOfflinePending, "to exit")
	h.m.Close()
	h.nextAgent()
	h.await("start signal", model.ResourceOfflinePending, "to exit")
	h.allow("saved")
	h.await("start signal saved", model.ResourceOffline, "")
}

func TestOneShotRunsOnceAcrossAnAgentRestart(t *testing.T) {
	for name, endsFirst := range map[string]bool{"still running": false, "ended between the agents": true} {
		t.Run(name, func(t *testing.T) {
			h := newScriptHost(t, "OneShot", `await go; echo done >>events`, nil)
			h.await("start", model.ResourceOnlinePending, "to finish")
			h.m.Close()
			if endsFirst {
				h.allow("go")
				if err := cgroup.At(h.root).WaitEmpty(t.Context()); err != nil {
					t.Fatal(err)
				}
			}
			h.nextAgent()
			h.allow("go")
			h.await("start done", model.ResourceOnline, "")
		})
	}
}

func TestQuickProbeAloneFailsAResource(t *testing.T) {
	health := map[string]any{"looksAlive": map[string]any{"exec": map[string]any{"command": []string{"/bin/test", "!", "-e", "hung"}}}}
	h := newScriptHost(t, "Daemon", `await never`, health)
	h.desired.Resources[0].Timing = lifecycle.Timing{LooksAlive: 20 * time.Millisecond, Restart: lifecycle.Restart{Policy: lifecycle.RestartNever}}
	h.apply()
	h.await("start", model.ResourceOnline, "")
	h.allow("hung")
	h.await("start", model.ResourceFailed, "health check /bin/test")
}
