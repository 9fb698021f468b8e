package history

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// story writes statuses of one group as the manager does. The group begins Online on a.
type story struct {
	group    v1alpha1.ResourceGroup
	resource v1alpha1.Resource
	nodes    []*v1alpha1.Node
	now      time.Time
}

func newStory() *story {
	s := &story{now: time.Unix(1000, 0)}
	for _, name := range []string{"a", "b", "c"} {
		s.nodes = append(s.nodes, &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}})
	}
	s.write(func(st *v1alpha1.ResourceGroupStatus) { s.assign(st, "a", "", "FirstPlacement") })
	s.become(v1alpha1.GroupOnline)
	return s
}

// write makes a change 100 ms after the previous one.
func (s *story) write(change func(*v1alpha1.ResourceGroupStatus)) {
	s.now = s.now.Add(100 * time.Millisecond)
	after := s.group.Status.DeepCopy()
	change(after)
	after.Conditions = nil
	if after.State == v1alpha1.GroupOnline {
		after.Conditions = []metav1.Condition{{Type: v1alpha1.GroupConditionOnline, Status: metav1.ConditionTrue}}
	}
	Record(&s.group, &Change{Before: &s.group.Status, After: after, Resources: []*v1alpha1.Resource{&s.resource}, Nodes: s.nodes, Time: s.now})
	s.group.Status = *after
}

func (s *story) assign(st *v1alpha1.ResourceGroupStatus, node, target, reason string) {
	st.Assignment = &v1alpha1.Assignment{Node: node, Target: target, Reason: reason, Epoch: epochOf(st) + 1, Time: &metav1.MicroTime{Time: s.now}}
	st.State, st.Owner = v1alpha1.GroupPending, node
}

func (s *story) second() *metav1.Time { return &metav1.Time{Time: s.now.Truncate(time.Second)} }

func (s *story) become(state v1alpha1.GroupState) {
	s.write(func(st *v1alpha1.ResourceGroupStatus) { st.State = state })
}

func (s *story) withdraw(target, reason, token string) {
	s.write(func(st *v1alpha1.ResourceGroupStatus) {
		from := st.Owner
		s.assign(st, "", target, reason)
		st.LastMove = &v1alpha1.MoveRecord{From: from, To: target, Epoch: epochOf(st), Time: s.second(), Token: token, Outcome: v1alpha1.MovePending}
	})
}

func (s *story) place(node string) {
	s.write(func(st *v1alpha1.ResourceGroupStatus) {
		m := st.LastMove
		s.assign(st, node, "", st.Assignment.Reason)
		if m.Outcome = v1alpha1.MoveCompleted; m.To != node {
			m.Outcome, m.Message = v1alpha1.MoveFailed, m.To+" is no longer eligible"
		}
		m.To, m.Epoch = node, epochOf(st)
	})
}

func (s *story) move(node, token string) {
	s.withdraw(node, "Move", token)
	s.place(node)
	s.become(v1alpha1.GroupOnline)
}

// replace begins a move to b, and then fulfils a request for another node.
func (s *story) replace(node string) {
	s.withdraw("b", "Move", "first")
	s.group.Status.LastMove.To, s.group.Status.LastMove.Token = node, "second"
	s.place(node)
	s.become(v1alpha1.GroupOnline)
}

func (s *story) failOver(node string, proofs []v1alpha1.Proof) {
	s.write(func(st *v1alpha1.ResourceGroupStatus) {
		from := st.Owner
		s.assign(st, node, "", "NodeDown")
		st.LastFailover = &v1alpha1.FailoverRecord{From: from, To: node, Epoch: epochOf(st), Reason: "NodeDown", Time: s.second()}
	})
	s.write(func(st *v1alpha1.ResourceGroupStatus) {
		total := &metav1.Duration{Duration: time.Second}
		st.State, st.LastFailover.Proofs, st.LastFailover.Phases = v1alpha1.GroupOnline, proofs, v1alpha1.FailoverPhases{Online: total, Total: total}
	})
}

func (s *story) entries() string {
	var lines []string
	for _, e := range s.group.Status.History {
		line := fmt.Sprint(e.Reason, " ", e.From, ">", e.To, " ", e.Outcome)
		if e.Downtime != nil {
			line += " " + e.Downtime.Duration.String()
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "; ")
}

func (s *story) standbys() string {
	var lines []string
	for _, standby := range Standbys(&s.group, []*v1alpha1.Resource{&s.resource}, s.nodes) {
		lines = append(lines, standby.Node+" "+string(standby.Verdict))
	}
	return strings.Join(lines, "; ")
}

func TestStories(t *testing.T) {
	for name, tc := range map[string]struct {
		play              func(*story)
		entries, standbys string
	}{
		"first placement": {func(*story) {}, "", "b Never; c Never"},
		"moves within a second": {func(s *story) {
			s.move("b", "drill-1")
			s.move("a", "")
		}, "Drill a>b Completed 200ms; Move b>a Completed 200ms", "b Proven; c Never"},
		"assigned but not online": {func(s *story) {
			s.withdraw("b", "Drain", "")
			s.place("b")
		}, "Drain a>b Pending", "a Proven; c Never"},
		"replaced":                        {func(s *story) { s.replace("c") }, "Move a>b Failed; Move a>c Completed 100ms", "a Proven; b Never"},
		"replaced by a move to the owner": {func(s *story) { s.replace("a") }, "Move a>b Failed", "b Never; c Never"},
		"diverted": {func(s *story) {
			s.withdraw("b", "Move", "t")
			s.place("c")
			s.become(v1alpha1.GroupOnline)
		}, "Move a>c Failed 200ms", "a Proven; b Never"},
		"start fails, then failover": {func(s *story) {
			s.withdraw("b", "Failback", "")
			s.place("b")
			s.become(v1alpha1.GroupFailed)
			s.failOver("c", nil)
		}, "Failback a>b Failed; NodeDown b>c Completed 1s", "a Proven; b Failed"},
		"start succeeds on the second attempt": {func(s *story) {
			s.withdraw("b", "Move", "t")
			s.place("b")
			s.become(v1alpha1.GroupFailed)
			s.become(v1alpha1.GroupOnline)
			s.failOver("c", nil)
		}, "Move a>b Completed 300ms; NodeDown b>c Completed 1s", "a Proven; b Proven"},
		"taken offline on the way": {func(s *story) {
			s.withdraw("b", "Move", "t")
			s.place("b")
			s.write(func(st *v1alpha1.ResourceGroupStatus) { s.assign(st, "", "", "DesiredOffline") })
		}, "Move a>b Failed", "a Proven; b Never; c Never"},
		"a drill blames a standby": {func(s *story) {
			s.move("b", "drill-1")
			s.move("a", FailedDrillToken("b")+"2")
		}, "Drill a>b Completed 200ms; Drill b>a Completed 200ms", "b Failed; c Never"},
		"resource edited": {func(s *story) {
			s.failOver("b", nil)
			s.resource.Spec.IPAddress = &v1alpha1.IPAddress{}
			s.failOver("c", nil)
		}, "NodeDown a>b Completed 1s; NodeDown b>c Completed 1s", "a Outdated; b Proven"},
		"node replaced, and one not a possible owner": {func(s *story) {
			s.failOver("b", nil)
			s.nodes[0].Status.ID, s.resource.Spec.PossibleOwners = 7, []string{"a", "b"}
		}, "NodeDown a>b Completed 1s", "a Never"},
		"upgrade": {func(s *story) {
			s.failOver("b", nil)
			s.move("c", "t")
			s.group.Status.History, s.group.Status.OwnerRecords = nil, nil
			s.move("a", "u")
		}, "NodeDown a>b Completed 1s; Move b>c Completed; Move c>a Completed 200ms", "b Never; c Proven"},
	} {
		s := newStory()
		tc.play(s)
		if s.entries() != tc.entries || s.standbys() != tc.standbys {
			t.Errorf("%s:\n got %s | %s\nwant %s | %s", name, s.entries(), s.standbys(), tc.entries, tc.standbys)
		}
	}
}

func TestBounds(t *testing.T) {
	s := newStory()
	s.failOver("b", nil)
	for i := range 30 {
		s.move(s.nodes[i%3].Name, fmt.Sprint("drill-", i))
	}
	if h := s.group.Status.History; len(h) != maxPerKind+1 || h[0].Kind != v1alpha1.HistoryFailover || h[maxPerKind].Token != "drill-29" {
		t.Errorf("moves must not displace the failover: %s", s.entries())
	}

	proofs := slices.Repeat([]v1alpha1.Proof{{Resource: strings.Repeat("r", 63), Type: v1alpha1.ProofReservationPreempted}}, 64)
	for i := range 12 {
		s.failOver(s.nodes[i%3].Name, proofs)
	}
	h := s.group.Status.History
	if text, err := json.Marshal(h); err != nil || len(text) > maxBytes || len(h[len(h)-1].Proofs) != len(proofs) {
		t.Errorf("%d entries have %d bytes: %v", len(h), len(text), err)
	}

	s.nodes = s.nodes[1:]
	s.become(v1alpha1.GroupPending)
	if records := s.group.Status.OwnerRecords; len(records) != 2 {
		t.Errorf("the deleted node's record is kept: %+v", records)
	}
}
