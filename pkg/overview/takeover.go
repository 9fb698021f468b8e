package overview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/policy"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
	"github.com/quorate/quorate/pkg/version"
)

const failedThere = "FailedThere"

// Takeover says which possible owners could take a group if its owner failed now.
type Takeover struct {
	// Ready are in the order of preference.
	Ready    []string   `json:"ready"`
	NotReady []Obstacle `json:"notReady,omitempty"`
}

// Obstacle says why a node is not ready to take a group.
type Obstacle struct {
	Node    string `json:"node"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Eligible says that the node gets the group nevertheless if there is no better one.
	Eligible bool `json:"eligible,omitempty"`
}

// AddTakeovers judges the standbys of each group, and adds a finding for a group that has none left. It needs complete
// objects, with all resources. It does nothing if the status is stale.
func (v *Overview) AddTakeovers(o *snapshot.Objects, now time.Time) {
	if v.Stale || !v.Quorum.Quorate {
		return
	}
	current := *o
	current.Fresh = true
	if o.Reporter == "" && o.Cluster != nil && o.Cluster.Status.Membership != nil {
		current.Reporter = o.Cluster.Status.Membership.Reporter // an earlier reporter's copy of the view may be outdated
	}
	s := snapshot.Build(validation.Resolve(&current).Objects(&current), snapshot.Options{})
	judge := standbyJudge{objects: o, groups: map[model.GroupKey]*model.Group{}, standbys: policy.Standbys(s, now)}
	judge.preempts = s.Cluster.Preempt
	judge.unobserved = unobservedGroups(o)
	judge.blocked = blockedStandbys(o)
	for i := range s.Groups {
		judge.groups[s.Groups[i].Key] = &s.Groups[i]
	}
	var found []Finding
	for i := range v.Groups {
		row := &v.Groups[i]
		key := model.GroupKey{Namespace: row.Namespace, Name: row.Name}
		if _, owned := judge.standbys[key]; !owned {
			continue
		}
		row.Takeover = judge.takeover(key)
		if f := judge.finding(key, row.Takeover); row.Ready && f != nil {
			found = append(found, *f)
		}
	}

	firstNotice := slices.IndexFunc(v.Findings, func(f Finding) bool { return f.Severity == Notice })
	if firstNotice < 0 {
		firstNotice = len(v.Findings)
	}
	v.Findings = slices.Insert(v.Findings, firstNotice, found...)
	v.Health = v.judge(o)
}

// OmitTakeovers adds a notice that the standbys were not judged, for objects that AddTakeovers could not use.
// The cluster cannot be called healthy then.
func (v *Overview) OmitTakeovers(o *snapshot.Objects, unreadable bool) {
	code, cause := "StandbysNotChecked", "the cluster is large"
	if unreadable {
		code, cause = "ResourcesNotRead", "the Resources could not be listed"
	}

	v.Findings = append(v.Findings, aboutCluster(o).has(problem.Cluster.Find(code), "the groups' standbys were not checked, because "+cause))
	v.Health = v.judge(o)
}

// finding says why a group's next failover would not happen, or would probably fail. It returns nil otherwise.
func (j *standbyJudge) finding(key model.GroupKey, t *Takeover) *Finding {
	g := j.objects.Group(key)
	switch {
	case failoverReason(g) != "":
		return nil
	case t.lost():
		s, cause := aboutGroup(j.objects, g), ""
		if i := slices.IndexFunc(t.NotReady, isWithdrawn); i >= 0 {
			s, cause = s.with(t.NotReady[i].Node), "Withdrawn"
		}
		return new(s.has(problem.Group.Variant("NoStandby", cause), "no other host could take the group: "+t.obstacles()))
	case t.onlyFailed() && failureOn(j.groups[key], g.Status.Owner) == nil:
		// If the group has failed on its owner too, the cause was not that of one host, and it has ended.
		message := "the group has failed on every host that could take it, and has not run there since: " + t.obstacles()
		return new(aboutGroup(j.objects, g).has(problem.Group.Find("StandbysFailed"), message))
	case j.unobserved[key] != "" && len(t.NotReady) > 0 && j.objects.FunctionalLevel() >= version.Level5:
		// Below that level an upgrade is under way, and no new agent has seen its workloads start. Scripts that wait for
		// Healthy between two hosts must not stall.
		message := "no standby is known to have the files that the group needs"
		return new(aboutGroup(j.objects, g).has(problem.Group.Find("StandbysUnverified"), message))
	}
	return nil
}

func isWithdrawn(o Obstacle) bool {
	return o.Reason == string(model.ReasonNodeDrained) || o.Reason == string(model.ReasonNodePaused)
}

// onlyFailed reports whether the group has eligible standbys, and has failed on each of them.
func (t *Takeover) onlyFailed() bool {
	eligible := slices.DeleteFunc(slices.Clone(t.NotReady), func(o Obstacle) bool { return !o.Eligible })
	hasOther := slices.ContainsFunc(eligible, func(o Obstacle) bool { return o.Reason != failedThere })
	return len(t.Ready) == 0 && len(eligible) > 0 && !hasOther
}

func (t *Takeover) obstacles() string {
	var messages []string
	for _, o := range t.NotReady[:min(len(t.NotReady), shownAlike)] {
		messages = append(messages, o.Message)
	}
	return strings.Join(messages, "; ")
}

// lost reports whether the group has standbys, none of which would get it.
func (t *Takeover) lost() bool {
	eligible := len(t.Ready) > 0 || slices.ContainsFunc(t.NotReady, func(o Obstacle) bool { return o.Eligible })
	return len(t.NotReady) > 0 && !eligible
}

type standbyJudge struct {
	objects  *snapshot.Objects
	groups   map[model.GroupKey]*model.Group
	standbys map[model.GroupKey][]policy.Candidate
	preempts bool
	// unobserved says why the files of a group are not checked.
	unobserved map[model.GroupKey]string
	// blocked says which port of a group a standby could not serve.
	blocked map[standbyOf]string
}

type standbyOf struct {
	group model.GroupKey
	node  string
}

func (j *standbyJudge) takeover(key model.GroupKey) *Takeover {
	t := &Takeover{Ready: []string{}}
	for _, c := range j.standbys[key] {
		// A required affinity is met once the other group has failed over too.
		reasons := slices.DeleteFunc(c.Reasons, func(r model.Reason) bool { return r == model.ReasonAffinityUnmet })
		if len(reasons) > 0 {
			mayPreempt := j.preempts && slices.Equal(reasons, []model.Reason{model.ReasonInsufficientCapacity})
			t.NotReady = append(t.NotReady, Obstacle{c.Node, string(reasons[0]), c.Message, mayPreempt})
		} else if reason, message := j.doubt(j.groups[key], j.objects.Node(c.Node)); reason != "" {
			t.NotReady = append(t.NotReady, Obstacle{c.Node, reason, message, true})
		} else {
			t.Ready = append(t.Ready, c.Node)
		}
	}
	return t
}

// doubt says why a failover to an eligible node may not happen or not work.
func (j *standbyJudge) doubt(g *model.Group, n *v1alpha1.Node) (reason, message string) {
	switch instance := g.InstanceOn(n.Name); {
	case g.Maintenance:
		return v1alpha1.ReasonMaintenance, "the group is in maintenance"
	case unchecked(n):
		return "NotChecked", "its agent has not checked the host yet"
	case snapshot.HasProblem(n.Status.Agent, snapshot.ProblemResetPending):
		return snapshot.ProblemResetPending, "the host is due for a reset"
	case instance != nil && instance.Manual:
		return v1alpha1.GroupReasonManualFailover, "replication is not synchronous, so only a move promotes it"
	case g.Unprepared[n.Name] != "":
		return "Unprepared", g.Unprepared[n.Name]
	case g.Differences[n.Name] != "":
		return problem.HostDiffers, g.Differences[n.Name]
	}
	for _, p := range n.Status.Agent.Problems {
		if problem.Of(p).Placement == problem.Avoided && slices.Contains(g.Disks, p.Object) {
			return p.Reason, p.Message
		}
		if j.isPendingTrial(p, g) {
			return problem.NotChecked, p.Object + ": " + p.Message
		}
	}
	if message := j.blocked[standbyOf{g.Key, n.Name}]; message != "" {
		return problem.PortUnreachable, message
	}
	if f := failureOn(g, n.Name); f != nil && !j.hasRunSince(g, f) {
		return failedThere, "resource " + f.Resource + " has recently failed on " + n.Name
	}
	if message := j.unobserved[g.Key]; message != "" {
		return problem.NotChecked, message
	}
	return "", ""
}

// failureOn returns the latest failure of one of the group's resources on a node, or nil.
func failureOn(g *model.Group, node string) *model.Failure {
	for i, f := range slices.Backward(g.Failures) {
		if f.Kind == model.FailureResource && f.Node == node && f.Unmet == "" {
			return &g.Failures[i]
		}
	}
	return nil
}

// hasRunSince reports whether the group has been online on a node after a failure there, as in a drill.
func (j *standbyJudge) hasRunSince(g *model.Group, f *model.Failure) bool {
	return slices.ContainsFunc(j.objects.Group(g.Key).Status.OwnerRecords, func(r v1alpha1.OwnerRecord) bool {
		return r.Node == f.Node && r.FailedAt == nil && r.LastOnline != nil && r.LastOnline.After(f.Time)
	})
}

// isPendingTrial reports whether a problem says that a machine of the group has not been tried.
func (j *standbyJudge) isPendingTrial(p v1alpha1.AgentProblem, g *model.Group) bool {
	return p.Reason == problem.TrialPending && slices.ContainsFunc(j.objects.Resources, func(r *v1alpha1.Resource) bool {
		return snapshot.GroupKeyOf(r) == g.Key && typespec.ProblemObject(r) == p.Object
	})
}

// unobservedGroups returns the groups whose owner does not know what they need. No standby is then known to have it.
func unobservedGroups(o *snapshot.Objects) map[model.GroupKey]string {
	type report struct{ node, object string }
	messages := map[report]string{}
	for _, n := range o.Nodes {
		if n.Status.Agent == nil {
			continue
		}
		for _, p := range n.Status.Agent.Problems {
			if p.Cause == problem.NotChecked {
				messages[report{n.Name, p.Object}] = p.Object + ": " + p.Message
			}
		}
	}

	groups := map[model.GroupKey]string{}
	for _, r := range o.Resources {
		if message := messages[report{r.Status.Node, typespec.ProblemObject(r)}]; message != "" {
			groups[snapshot.GroupKeyOf(r)] = message
		}
	}
	return groups
}

// blockedStandbys returns the reports about served ports that a standby's firewall blocks, or that are in use there.
func blockedStandbys(o *snapshot.Objects) map[standbyOf]string {
	blocked := map[standbyOf]string{}
	for _, n := range o.Nodes {
		if n.Status.Agent == nil {
			continue
		}
		for _, p := range n.Status.Agent.Problems {
			if p.Cause != problem.OnStandby && p.Cause != problem.PortTaken {
				continue
			}
			object, standby, _ := strings.Cut(p.Object, " on ")
			for _, r := range o.Resources {
				if typespec.ProblemObject(r) == object {
					blocked[standbyOf{snapshot.GroupKeyOf(r), standby}] = p.Message
				}
			}
		}
	}
	return blocked
}

// unchecked reports whether nothing is known about what the host lacks.
func unchecked(n *v1alpha1.Node) bool {
	agent := n.Status.Agent
	return agent == nil || agent.Host != nil && !agent.Host.Surveyed
}

// cell is the column STANDBYS.
func (t *Takeover) cell(wide bool) string {
	if t == nil {
		return "-"
	}
	list := func(names []string) string {
		if more := len(names) - shownAlike; more > 0 && !wide {
			return fmt.Sprintf("%s and %d more", strings.Join(names[:shownAlike], ", "), more)
		}
		return strings.Join(names, ", ")
	}
	text := cmp.Or(list(t.Ready), "none")
	if len(t.NotReady) == 0 {
		return text
	}
	var others []string
	for _, o := range t.NotReady {
		others = append(others, o.Node+" ("+o.Reason+")")
	}
	return text + "; not " + list(others)
}
