package custom

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/cgroup"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// script is a driver with a daemon. A test overrides its actions with the file "faults".
const script = `#!/bin/sh
D=${0%/*}
. "$D/faults"
case $1 in
describe) printf 'protocol 1\ncontained CONTAINED\nparameter size optional\nparameter password required\nok\n' >&3 ;;
validate) if [ "$QUORATE_PARAM_size" = huge ]; then echo failed too large; else echo ok; fi >&3 ;;
online) echo progress warming up >&3; echo "password $QUORATE_PARAM_password"; sleep 1000 & : >"$D/up"; echo ok >&3 ;;
offline|terminate) rm -f "$D/up"; echo "$1 $QUORATE_PARAM_size $QUORATE_PARAM_password $QUORATE_EPOCH" >"$D/stop"; echo ok >&3 ;;
*) if [ -e "$D/up" ]; then echo ok; else echo stopped; fi >&3 ;;
esac
`

const password = `s3"cret`

type bed struct {
	*Type
	t    *testing.T
	dir  string
	inst *resourcetype.Instance
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want an error with %q", err, text)
	}
}

func specWith(name, value string) json.RawMessage {
	return json.RawMessage(`{"custom":{"driver":"d","parameters":[{"name":"` + name + `","value":"` + value + `"}],"secretParameters":[{"name":"password"}]}}`)
}

func newBed(t *testing.T, contained string) *bed {
	t.Helper()
	t.Parallel()
	b := &bed{t: t, dir: t.TempDir()}
	b.Type = &Type{dirs: []string{filepath.Join(b.dir, "missing"), b.dir}}
	must(t, os.WriteFile(b.dir+"/d", []byte(strings.Replace(script, "CONTAINED", contained, 1)), 0o755))
	b.fault("")
	b.inst = &resourcetype.Instance{
		Resource: resourcetype.Identity{UID: "uid", Namespace: "demo", Name: "app"}, Epoch: 7, Spec: specWith("size", "small"),
		Variables: map[string]string{"password": password}, RunDir: t.TempDir(), CgroupRoot: cgrouptest.Root(t),
	}
	return b
}

// fault replaces actions with the given cases.
func (b *bed) fault(cases string) {
	must(b.t, os.WriteFile(b.dir+"/faults", []byte("case $1 in "+strings.ReplaceAll(cases, ";;", "; exit;;")+" esac\n"), 0o644))
}

func (b *bed) processes() []int {
	pids, err := cgroup.At(b.inst.CgroupRoot).Processes()
	must(b.t, err)
	return pids
}

func (b *bed) wantNothingLeft() {
	b.t.Helper()
	files, _ := filepath.Glob(b.inst.RunDir + "/custom/*")
	if pids := b.processes(); len(pids)+len(files) > 0 {
		b.t.Errorf("processes %v and files %v are left", pids, files)
	}
}

func TestLifecycle(t *testing.T) {
	b := newBed(t, "yes")
	ctx := t.Context()
	must(t, b.Online(ctx, b.inst))
	b.Type = &Type{dirs: b.dirs} // the agent restarts
	b.inst.Variables, b.inst.Epoch, b.inst.Spec = nil, 8, specWith("size", "other")
	must(t, errors.Join(b.Adopt(ctx, b.inst), b.LooksAlive(ctx, b.inst)))
	path, ok := b.FreezerPath(b.inst)
	if pids, _ := cgroup.At(path).Processes(); !ok || len(pids) != 1 {
		t.Errorf("freezable: %t, with processes %v", ok, pids)
	}
	must(t, b.Offline(ctx, b.inst))
	b.wantNothingLeft()
	if stop, _ := os.ReadFile(b.dir + "/stop"); string(stop) != "offline small "+password+" 7\n" {
		t.Errorf("the stop did not get the values of the start: %q", stop)
	}
	if log, _ := os.ReadFile(outlog.Path(b.inst)); string(log) != "password ***\n" {
		t.Errorf("the log is %q", log)
	}
}

func TestProgress(t *testing.T) {
	b := newBed(t, "yes")
	b.fault(`online) echo progress step 1 >&3; sleep 1000;;`)
	ctx, cancel := context.WithCancelCause(t.Context())
	b.inst.Progress = func(message string) { cancel(errors.New(message)) }
	wantError(t, b.Online(ctx, b.inst), "killed before it finished: step 1")
	b.wantNothingLeft()
}

func TestRefusedStarts(t *testing.T) {
	for name, tc := range map[string]struct{ fault, want string }{
		"running already": {`isAlive) echo ok >&3;;`, "already running on this host"},
		"secret in reply": {`online) echo "oops $QUORATE_PARAM_password" >&3;;`, `"oops ***" is not a reply to online`},
		"escapes":         {`online) printf 'failed \033[2J\n' >&3;;`, `driver d online failed: \u001b[2J`},
		"children":        {`online) setsid sleep 1000 & echo failed >&3;;`, "it gave no reason"},
		"not contained":   {`online) echo ok >&3;;`, "left no process running"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBed(t, "yes")
			b.fault(tc.fault)
			wantError(t, b.Online(t.Context(), b.inst), tc.want)
			b.wantNothingLeft()
		})
	}
}

func TestNoStartWithoutLease(t *testing.T) {
	b := newBed(t, "yes")
	b.inst.MayAct = func() error { return errors.New("no lease") }
	wantError(t, b.Online(t.Context(), b.inst), "no lease")
	if _, err := os.Stat(b.dir + "/up"); err == nil {
		t.Error("the resource was started")
	}
}

func TestHealth(t *testing.T) {
	b := newBed(t, "yes")
	ctx := t.Context()
	must(t, unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)) // Watch waits until the daemon is reaped, and init may be slow
	must(t, b.Online(ctx, b.inst))
	daemon := b.processes()[0]
	b.fault(`isAlive) setsid sleep 1000 & echo ok >&3;; looksAlive) setsid sleep 1000 & sleep 1000;;`)
	must(t, b.IsAlive(ctx, b.inst))
	hurried := *b.inst
	hurried.PendingTimeout = 50 * time.Millisecond
	wantError(t, b.LooksAlive(ctx, &hurried), "did not finish within 50ms")
	if pids := b.processes(); len(pids) != 1 {
		t.Errorf("the checks have left processes beside the daemon: %v", pids)
	}

	// Without its driver, a contained resource keeps running, is still watched, and can be stopped (O37).
	must(t, os.Remove(b.dir+"/d"))
	must(t, errors.Join(b.IsAlive(ctx, b.inst), b.Adopt(ctx, b.inst)))
	failed, err := b.Watch(ctx, b.inst)
	must(t, err)
	must(t, cgroup.At(b.inst.CgroupRoot).Signal(9))
	_, err = unix.Wait4(daemon, nil, 0, nil)
	must(t, err)
	wantError(t, <-failed, "all processes of driver d have exited")
	must(t, b.Terminate(ctx, b.inst))
	b.wantNothingLeft()
}

// A resource whose start another agent has begun survives a missing driver like any other.
func TestAdoptionCompletesTheStart(t *testing.T) {
	b := newBed(t, "no")
	ctx := t.Context()
	must(t, b.Online(ctx, b.inst))
	b.inst.Data = json.RawMessage(strings.Replace(string(b.inst.Data), `"started":true`, `"started":false`, 1))
	must(t, os.Rename(b.dir+"/d", b.dir+"/away"))
	wantError(t, b.Adopt(ctx, b.inst), "could not be run")
	must(t, os.Rename(b.dir+"/away", b.dir+"/d"))
	must(t, b.Adopt(ctx, b.inst))
	must(t, os.Remove(b.dir+"/d"))
	must(t, b.IsAlive(ctx, b.inst))
}

func TestCancelledActionIsNotRun(t *testing.T) {
	b := newBed(t, "yes")
	must(t, b.Online(t.Context(), b.inst))
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	wantError(t, b.Offline(ctx, b.inst), "offline was cancelled")
	wantError(t, b.IsAlive(ctx, b.inst), "isAlive was cancelled")
	must(t, b.IsAlive(t.Context(), b.inst))
}

// A resource that is not contained counts as stopped only when its driver confirms it (O37).
func TestTerminateNeedsConfirmation(t *testing.T) {
	b := newBed(t, "no")
	ctx := t.Context()
	must(t, b.Online(ctx, b.inst))
	if _, ok := b.FreezerPath(b.inst); ok {
		t.Error("the resource counts as freezable")
	}
	guardian := &Type{dirs: b.dirs}
	b.inst.Variables = nil
	for _, fault := range []string{`terminate) echo failed busy >&3;;`, `terminate|isAlive) true;;`, `*) echo failed >&3;;`} {
		b.fault(fault)
		wantError(t, guardian.Terminate(ctx, b.inst), "driver d terminate")
	}
	b.fault(`terminate) echo "$QUORATE_PARAM_password" >"$D/stop"; rm "$D/up"; exit 1;;`)
	must(t, guardian.Terminate(ctx, b.inst))
	if stop, _ := os.ReadFile(b.dir + "/stop"); string(stop) != password+"\n" {
		t.Errorf("terminate got the secret %q", stop)
	}
	b.wantNothingLeft()
}

func TestCheck(t *testing.T) {
	b := newBed(t, "yes")
	b.UseCgroupRoot(t.Context(), b.inst.CgroupRoot)
	want := func(spec json.RawMessage, reason, text string) {
		t.Helper()
		for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
			found := b.Check(t.Context(), spec)
			if len(found) == 1 && found[0].Reason == reason && strings.Contains(found[0].Message, text) && filepath.Base(found[0].Object) == "d" {
				return
			}
			if len(found) > 0 || time.Now().After(deadline) {
				t.Fatalf("got %+v, want %s with %q", found, reason, text)
			}
		}
	}
	want(specWith("size", "huge"), resourcetype.ReasonInvalidSpec, "too large")
	want(specWith("sise", "1"), resourcetype.ReasonInvalidSpec, `no parameter "sise"`)
	want(json.RawMessage(`{"custom":{"driver":"d"}}`), resourcetype.ReasonInvalidSpec, "password is missing")
	b.fault(`describe) setsid sleep 1000 & echo protocol 2 >&3;;`)
	want(specWith("size", "1"), reasonUnusable, "speaks protocol")
	b.wantNothingLeft()
	must(t, os.Chmod(b.dir+"/d", 0o777))
	want(specWith("size", "1"), reasonUnusable, "other users can change it")
	must(t, os.Remove(b.dir+"/d"))
	want(specWith("size", "1"), resourcetype.ReasonToolMissing, "is not installed")
}

// A driver that hangs must not hold up the host inventory.
func TestCheckDoesNotWait(t *testing.T) {
	b := newBed(t, "yes")
	b.UseCgroupRoot(t.Context(), b.inst.CgroupRoot)
	b.fault(`describe) sleep 1000;;`)
	if found := b.Check(t.Context(), b.inst.Spec); len(found) > 0 {
		t.Errorf("Check waited for the result %+v", found)
	}
	for len(b.processes()) == 0 { // the clean-up must not precede the start
		time.Sleep(time.Millisecond)
	}
}

// One scan gets every resource inspected, however many use the same driver.
func TestChecksQueue(t *testing.T) {
	b := newBed(t, "yes")
	b.fault(`describe) until [ -e "$D/go" ]; do sleep 0.05; done; echo failed >&3;;`)
	const resources = 2 * surveyLimit
	hurried, cancel := context.WithCancel(t.Context())
	cancel() // Check does not wait, and the inspection goes on
	for i := range resources {
		b.Check(hurried, specWith("size", strconv.Itoa(i)))
	}
	must(t, os.WriteFile(b.dir+"/go", nil, 0o600))
	for inspected, deadline := 0, time.Now().Add(time.Minute); inspected < resources; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d of %d resources were inspected", inspected, resources)
		}
		inspected = 0
		b.survey.mu.Lock()
		for _, entry := range b.survey.entries {
			if entry.err != nil {
				inspected++
			}
		}
		b.survey.mu.Unlock()
	}
}

func TestFrozenRecord(t *testing.T) { frozen.JSON[record](t, "run/custom.json") }
