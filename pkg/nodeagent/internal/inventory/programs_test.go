package inventory

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestMissingPrograms(t *testing.T) {
	dir := t.TempDir()
	for _, err := range []error{os.Mkdir(dir+"/disk", 0o700), os.Symlink("disk", dir+"/link"), os.Symlink("disk/v2", dir+"/current")} {
		if err != nil {
			t.Fatal(err)
		}
	}
	disk, mounter := &v1alpha1.Resource{}, &v1alpha1.Resource{}
	disk.Name, mounter.Name = "disk", "mounter"
	disk.Spec.LoopbackDisk = &v1alpha1.LoopbackDisk{MountPath: dir + "/disk"}
	mounter.Spec.GenericService = &v1alpha1.GenericService{}
	check := func(program, provider string, mayOwn bool) bool {
		app := &v1alpha1.Resource{}
		app.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: []string{program}}
		app.Spec.DependsOn = []v1alpha1.Dependency{{Name: provider}}
		c := programCheck{resources: []*v1alpha1.Resource{disk, mounter, app}, mayOwn: func([]*v1alpha1.Resource) bool { return mayOwn }}
		return snapshot.CannotRun(&v1alpha1.AgentStatus{Problems: c.problems()}, app) != nil
	}
	for program, want := range map[string]bool{"app": true, "disk/bin/app": false, "link/app": false, "current/app": false} {
		if got := check(filepath.Join(dir, program), "disk", true); got != want {
			t.Errorf("%s is reported: %t", program, got)
		}
	}
	if check(dir+"/app", "disk", false) {
		t.Error("a node that never owns the group reports its program")
	}
	if check(dir+"/app", "mounter", true) || !check("/usr/bin/no-such-program", "mounter", true) {
		t.Error("a service may provide any program, except in the system's directories")
	}
	if err := os.WriteFile(dir+"/app", nil, 0o600); err != nil || check(dir+"/app", "disk", true) {
		t.Errorf("the report outlasts the installation: %v", err)
	}
}

func TestRefusedParametersConcernOneResource(t *testing.T) {
	refused := &v1alpha1.Resource{}
	refused.Name = "refused"
	refused.Spec.Custom = &v1alpha1.Custom{Driver: "tick"}
	other := refused.DeepCopy()
	other.Name = "other"
	p := attribute(v1alpha1.AgentProblem{Reason: "InvalidSpec", Object: "/opt/quorate/drivers/tick"}, refused)
	agent := &v1alpha1.AgentStatus{Problems: []v1alpha1.AgentProblem{p}}
	if snapshot.CannotRun(agent, refused) == nil || snapshot.CannotRun(agent, other) != nil {
		t.Errorf("got %+v", p)
	}
}
