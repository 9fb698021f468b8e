package typespec

import (
	"path"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
)

// Reasons that the types' host checks report, in addition to those of the API.
const (
	ProblemInvalidSpec       = "InvalidSpec"
	ProblemUnsupported       = "Unsupported"
	ProblemPortInUse         = "PortInUse"
	problemUserMissing       = "UserMissing"
	problemControllerMissing = "ControllerMissing"
)

// Warnings of the types' host checks. The node stays Ready.
const (
	// ProblemMountPointNotEmpty means that a disk hides files of the host when it is mounted.
	ProblemMountPointNotEmpty = "MountPointNotEmpty"
	// ProblemReloadFailed means that a running unit has rejected its configuration.
	ProblemReloadFailed = "ReloadFailed"
)

// ProblemObject is the object of a problem that concerns this resource alone.
func ProblemObject(r *v1alpha1.Resource) string { return r.Namespace + "/" + r.Name }

// Concerns reports whether a host's problem is about the resource, or about something that it requires.
func Concerns(p *v1alpha1.AgentProblem, r *v1alpha1.Resource) bool {
	t := TypeOf(&r.Spec)
	if t.disk != nil && diskNeeds(t.disk(&r.Spec), p) {
		return true
	}
	return p.Object == ProblemObject(r) || t.needs != nil && t.needs(&r.Spec, p)
}

// Prevents reports whether a problem keeps the resource from running on the host that reports it.
func Prevents(p *v1alpha1.AgentProblem, r *v1alpha1.Resource) bool {
	return Lacks(p, r) && !mountsWithout(p.Object, r)
}

// Lacks reports whether a problem names something that the resource uses, even if it can start without that.
func Lacks(p *v1alpha1.AgentProblem, r *v1alpha1.Resource) bool {
	if p.Reason == ProblemInvalidSpec {
		// Earlier agents name the driver or OCF agent, which does not say whose parameters it refuses.
		return p.Object == ProblemObject(r)
	}
	return problem.PreventsRunning(p.Reason) && Concerns(p, r)
}

// IsSystemProgram reports whether the path is in a directory of installed programs. No resource mounts anything there.
func IsSystemProgram(program string) bool {
	return slices.Contains([]string{"/bin", "/sbin", "/usr/bin", "/usr/sbin", "/usr/local/bin", "/usr/local/sbin"}, path.Dir(program))
}
