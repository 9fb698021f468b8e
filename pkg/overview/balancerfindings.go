package overview

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Reasons of findings about balancers.
const (
	reasonNobody    = "NobodyAnswers"
	reasonMissing   = "MemberMissing"
	reasonLeaving   = "MemberLeaving"
	reasonSuspended = "MemberSuspended"
	reasonMoving    = "SharesMoving"
)

func (b *Balancer) subject() subject {
	return subject{Step: Step{Namespace: b.Namespace, Group: b.Group, Resource: b.Name}}.as("Resource", b.Name)
}

func (b *Balancer) find(s subject, reason, cause, message string) {
	f := s.has(problem.Balancer.Variant(reason, cause), message)
	f.Reason = reason
	b.Findings = append(b.Findings, f)
}

// refused says why the manager does not accept the resource, if it does not.
func (b *Balancer) refused(r *v1alpha1.Resource) {
	if c := meta.FindStatusCondition(r.Status.Conditions, v1alpha1.ConditionAccepted); c != nil && c.Status == metav1.ConditionFalse {
		b.find(b.subject(), c.Reason, "", c.Message)
	}
}

// judge looks for what keeps clients from being answered, or from being answered by whom they should be.
func (b *Balancer) judge(g *v1alpha1.ResourceGroup, r *v1alpha1.Resource, siblings []*v1alpha1.Resource) {
	b.refused(r)
	s := b.subject().with("NODE")
	answering := slices.ContainsFunc(b.Members, func(m BalancerMember) bool { return m.State == string(v1alpha1.ResourceOnline) })
	switch {
	case g.Spec.DesiredState == v1alpha1.DesiredOffline:
		b.find(s, "DesiredOffline", "", "no clients are served: group "+g.Name+" has desiredState Offline")
		return
	case r.Spec.DesiredState == v1alpha1.DesiredOffline:
		b.find(s, "DesiredOffline", "Resource", "no clients are served: the balancer has desiredState Offline")
		return
	case !answering:
		b.find(s, reasonNobody, "", "no member serves "+b.Address+": none is online")
	case b.Unanswered() != "":
		b.find(s, reasonNobody, "NoWeight",
			"no member serves "+b.Unanswered()+": every online member is suspended, is leaving, or has weight 0")
	}
	for i := range b.Members {
		b.judgeMember(&b.Members[i], siblings)
	}
	if answering {
		b.moving()
	}
	rank := []Severity{Error, Warning, Notice}
	slices.SortStableFunc(b.Findings, func(a, c Finding) int {
		return cmp.Compare(slices.Index(rank, a.Severity), slices.Index(rank, c.Severity))
	})
}

// Unanswered names what nobody is to answer, though members are online; empty if there is nothing, or nobody.
func (b *Balancer) Unanswered() string {
	if !slices.ContainsFunc(b.Members, func(m BalancerMember) bool { return m.State == string(v1alpha1.ResourceOnline) }) {
		return ""
	}
	var rules []string
	for n := range b.Members[0].Shares {
		if !slices.ContainsFunc(b.Members, func(m BalancerMember) bool { return m.Shares[n].wanted > 0 }) {
			rules = append(rules, ruleName(b.Members[0].Shares[n].Rule))
		}
	}
	return strings.Join(rules, ", ")
}

func (b *Balancer) judgeMember(m *BalancerMember, siblings []*v1alpha1.Resource) {
	s := b.subject().on(b.Name, m.Node).with(m.Ref())
	switch m.Shown() {
	case string(v1alpha1.ResourceOnline):
	case "Suspended":
		b.find(s, reasonSuspended, "", m.Ref()+" is suspended: it takes no new clients")
	case "Leaving", string(v1alpha1.ResourceOfflinePending):
		b.find(s, reasonLeaving, "", m.Ref()+" is leaving: it drains its connections and takes no new clients")
	case string(v1alpha1.NodeDown), string(v1alpha1.NodeUnknown), string(v1alpha1.NodeJoining):
		b.find(s, reasonMissing, "NodeDown", m.Ref()+" serves no clients: "+m.Message)
	default:
		why, cause := m.State, ""
		if m.Message != "" {
			why += ": " + m.Message
		}
		if failed := failedOn(siblings, m.Node); failed != nil {
			why = failed.Name + " has failed there: " + snapshot.OnNode(failed, m.Node).Message
			cause = "ResourceFailed"
			s.Resource = failed.Name
		}
		b.find(s, reasonMissing, cause, m.Ref()+" serves no clients: "+why)
	}
}

// failedOn is a resource of the group that has failed on the node: it is why those that depend on it are not online there.
func failedOn(siblings []*v1alpha1.Resource, node string) *v1alpha1.Resource {
	i := slices.IndexFunc(siblings, func(r *v1alpha1.Resource) bool {
		said := snapshot.OnNode(r, node)
		return said != nil && said.State == v1alpha1.ResourceFailed
	})
	if i < 0 {
		return nil
	}
	return siblings[i]
}

// moving tells of shares that are not where they are wanted. That passes in a moment, unless members do not hear each other.
func (b *Balancer) moving() {
	var list []string
	for i := range b.Members {
		if off := b.Unsettled(&b.Members[i]); len(off) > 0 {
			list = append(list, b.Members[i].Ref()+" serves "+strings.Join(off, ", "))
		}
	}
	if len(list) > 0 {
		b.find(b.subject(), reasonMoving, "", strings.Join(list, "; "))
	}
}
