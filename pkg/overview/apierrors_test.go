package overview

import (
	"regexp"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestProblemsGetTheirCure(t *testing.T) {
	const reading = "reading the heartbeat key from Secret quorate-system/key: "
	for want, p := range map[string]v1alpha1.AgentProblem{
		"create the Secret":      {Reason: v1alpha1.ProblemNoKey, Message: reading + `secrets "key" not found`},
		"the Secret may be fine": {Reason: v1alpha1.ProblemNoKey, Message: reading + `Get "https://api:6443/api/v1": context deadline exceeded`},
		"has the keys in use":    {Reason: v1alpha1.ProblemSecret, Message: `key timeout: it has no key "timeout"`},
		"did not answer":         {Reason: v1alpha1.ProblemSecret, Cause: problem.APIUnanswered},
		"stop it on the host":    {Reason: v1alpha1.ProblemStrayCopy},
		"issue a new":            {Reason: v1alpha1.ProblemCertificateExpiring},
		"delete files":           {Reason: v1alpha1.ProblemDataDiskFull},
	} {
		o := large(3, 1)
		o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{p}
		if v := Of(o, Options{Now: decisiontest.Now}); len(v.Findings) != 1 || !strings.Contains(v.Findings[0].Next, want) {
			t.Errorf("%s: got %+v, want %q", p.Reason, v.Findings, want)
		}
	}
}

func TestDuplicateAgentIsForgotten(t *testing.T) {
	o := large(3, 1)
	o.Nodes[1].Status.DuplicateAgent = &v1alpha1.DuplicateAgent{LastSeen: metav1.Time{Time: decisiontest.Now}}
	for after, want := range map[time.Duration]Health{time.Minute: Degraded, 4 * time.Minute: Healthy} {
		if got := Of(o, Options{Now: decisiontest.Now.Add(after)}).Verdict(); got != want {
			t.Errorf("%s after its last report: %s", after, got)
		}
	}
}

func TestFullEtcdReplacesTheSilences(t *testing.T) {
	now := decisiontest.Now
	v := Of(large(3, 1), Options{Now: now, Silence: Silence{Manager: now, Reporter: now, EtcdFull: true}})
	if len(v.Findings) != 1 || v.Findings[0].Reason != v1alpha1.ReasonEtcdFull || v.Health != Unknown || !v.Stale {
		t.Errorf("%s: %+v", v.Health, v.Findings)
	}
}

func TestStandaloneAdvice(t *testing.T) {
	o, now := large(3, 1), decisiontest.Now
	o.Cluster.Spec.AllowedResourceTypes[0] = v1alpha1.AllowedResourceTypes{Name: snapshot.ControlPlaneGroup, Namespaces: []string{v1alpha1.SystemNamespace}}
	disk := &v1alpha1.Resource{Spec: v1alpha1.ResourceSpec{Type: v1alpha1.TypePhysicalDisk}}
	disk.Namespace, disk.Labels = v1alpha1.SystemNamespace, map[string]string{snapshot.ControlPlaneLabel: o.Name}
	disk.Spec.PhysicalDisk = &v1alpha1.PhysicalDisk{Device: "/dev/lun"}
	o.Resources = append(o.Resources, disk)
	o.Nodes[0].Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Reason: v1alpha1.NodeReasonDown}}
	o.Nodes[1].Status.Agent.Problems = []v1alpha1.AgentProblem{
		{Reason: v1alpha1.ProblemMissingDevice, Object: "/dev/lun"}, {Reason: v1alpha1.ProblemCertificateExpiring},
	}
	unsuitable := regexp.MustCompile(`pod|possibleOwners|etcdctl|kubeconfig`)
	for _, silence := range []Silence{{}, {Manager: now}, {Manager: now, EtcdFull: true}} {
		found := append(Of(o, Options{Now: now, Silence: silence}).Findings, Stale(o, silence)...)
		if len(found) == 0 {
			t.Errorf("%+v: no findings", silence)
		}
		for _, f := range found {
			if unsuitable.MatchString(f.Next) {
				t.Errorf("%s: %s", f.Reason, f.Next)
			}
		}
	}
}
