package genericservice

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/cgroup/cgrouptest"
)

func startByHand(t *testing.T, f *fake) {
	t.Helper()
	_, err := f.Start(t.Context(), "web.service")
	must(t, err)
}

func TestStrayIsFoundAndStopped(t *testing.T) {
	f := newFake(t, cgrouptest.Root(t))
	typ, inst := f.typ(), instance(t, "web.service")
	expect := func(when string, want bool) {
		t.Helper()
		if found, err := typ.FindStray(t.Context(), inst); err != nil || (found != "") != want {
			t.Errorf("%s: FindStray() = %q, %v", when, found, err)
		}
	}
	expect("stopped", false)
	startByHand(t, f)
	expect("started by hand", true)
	must(t, typ.StopStray(t.Context(), inst))
	nothingLeft(t, f, inst)
	expect("after the stop", false)

	other := instance(t, "web.service")
	other.Resource.UID = "another"
	must(t, typ.Online(t.Context(), other))
	expect("run by another resource", false)
	if err := typ.StopStray(t.Context(), inst); err == nil {
		t.Error("StopStray accepted the unit of another resource")
	}
	must(t, typ.IsAlive(t.Context(), other))
}

func TestOnlineRestartsAnEnabledUnitThatRuns(t *testing.T) {
	f := newFake(t, cgrouptest.Root(t))
	stopped := filepath.Join(t.TempDir(), "stopped")
	f.unit.File, f.post = "enabled", "echo >"+stopped
	startByHand(t, f)
	inst := instance(t, "web.service")
	must(t, f.typ().Online(t.Context(), inst))
	if _, err := os.Stat(stopped); err != nil || f.starts != 2 {
		t.Errorf("%d starts; the stop commands of the first copy: %v", f.starts, err)
	}
	must(t, f.typ().IsAlive(t.Context(), inst))
}

func TestGuards(t *testing.T) {
	for _, packaged := range []bool{true, false} {
		f := newFake(t, t.TempDir())
		typ, dir := f.typ(), f.runs
		if packaged {
			typ.guards.packageFile, dir = f.etc, f.etc
		}
		specs := []*v1alpha1.ResourceSpec{{}}
		specs[0].GenericService = &v1alpha1.GenericService{Unit: "web.service"}
		must(t, typ.PreventStrays(t.Context(), specs))
		guard := filepath.Join(dir, "web.service.d", guardName)
		content, err := os.ReadFile(guard)
		must(t, err)
		if !strings.HasSuffix(string(content), "\nConditionPathExists="+typ.permitPath("web.service")+"\n") {
			t.Errorf("the guard is:\n%s", content)
		}

		next := f.typ()
		next.guards.packageFile = typ.guards.packageFile
		must(t, next.PreventStrays(t.Context(), specs))
		if f.reloads != 1 {
			t.Errorf("%d reloads for one change", f.reloads)
		}

		f.gone = true
		if err := next.PreventStrays(t.Context(), nil); err == nil {
			t.Error("a failed reload was not reported")
		}
		f.gone = false
		must(t, next.PreventStrays(t.Context(), nil))
		if _, err := os.Stat(filepath.Dir(guard)); err == nil || f.reloads != 2 {
			t.Errorf("after the removal: %d reloads, and the guard's directory: %v", f.reloads, err)
		}
	}
}

func TestPermitExistsOnlyWhileOnline(t *testing.T) {
	f := newFake(t, cgrouptest.Root(t))
	typ, inst := f.typ(), instance(t, "web.service")
	permit := typ.permitPath("web.service")
	must(t, typ.Online(t.Context(), inst))
	must(t, os.Remove(permit)) // as if an earlier release had started the unit
	must(t, typ.Adopt(t.Context(), inst))
	_, err := os.Stat(permit)
	must(t, err)
	f.set(func() { f.gone = true })
	terminateFromRecord(t, f, inst)
	if _, err := os.Stat(permit); err == nil {
		t.Error("the permit outlives a forced stop without systemd")
	}
}
