package operation

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/await"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/replication"
	"github.com/quorate/quorate/internal/restore"
	"github.com/quorate/quorate/pkg/autonomy"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/whatif"
)

const (
	// repeatAfter is how long a node may ignore a consent or a restart before the command asks again.
	repeatAfter = 20 * time.Second
	// maxRestarts bounds the interruptions of a primary that never applies the prepared copy.
	maxRestarts = 3
)

// RestoreDatabase has a node restore a backup beside its data, and then forces the promotion of that copy. An empty node chooses one.
func RestoreDatabase(o *snapshot.Objects, res *v1alpha1.Resource, node, user string, wanted restore.Request, now time.Time) (*Plan, error) {
	t, err := targetOf(o, res, cmp.Or(node, restoreNode(o, res)))
	if err == nil {
		err = t.checkRestore(wanted, now)
	}
	if err != nil {
		return nil, err
	}
	node = t.instance.Node
	p := t.plan("restore-database", "force-promotion")
	p.args += " --to " + wanted.Target()
	p.failed = t.name() + " was not restored"
	lost := "the commits after " + wanted.Target()
	if wanted.Time.IsZero() {
		lost = "the commits that are not in the archive when the restore begins"
	}
	p.Loses = []string{fmt.Sprintf("restoring %s on %s undoes %s; each host keeps its present data in %s.quorate",
		t.name(), node, lost, snapshot.InEffect(res).Spec.PostgreSQL.DataDirectory)}
	p.Note = "the database runs as it is until the backup is restored; its group then starts on " + node
	t.requestRestore(p, wanted, user, "Take a new base backup.", now)
	return p, nil
}

// requestRestore makes the plan prepare and confirm a copy that replaces the data. done is the advice after a success.
func (t *target) requestRestore(p *Plan, wanted restore.Request, user, done string, now time.Time) {
	res, node := t.res, t.instance.Node
	r := &restoration{promotion: promotion{target: t}, id: wanted.ID, user: user, change: wanted.Change}
	_, left := pendingRequest(res)
	r.consents = consentTo(res, left.ID)
	r.resumed = left.ID == wanted.ID

	prepare := []request{{res, v1alpha1.PrepareRestoreAnnotation, node + "/" + wanted.String()}}
	p.request(prepare, r.progress)
	p.follow = func(ctx context.Context, api client.Client, a await.Waiter) error {
		a.Poll = func(ctx context.Context) ([]await.Status, error) { return r.progress(ctx, api) }
		err := p.awaitAndWithdraw(ctx, a, func() error { return withdraw(ctx, api, slices.Concat(prepare, r.consents)) })
		switch {
		case err == nil:
			_, err = io.WriteString(a.Out, requestDone+done+" Each host keeps its former data: see quorate-agent kept list.\n")
		case len(r.consents) == 0 && !r.resumed:
			err = fmt.Errorf("%w\nNo such step can replace the data", err)
		}
		return err
	}

	if t.instance.Fit && t.phaseOf(wanted.ID) != v1alpha1.RestoreApplied {
		p.events[0].Objects.Groups = collect(Move(t.group, node, now).after).Groups
	}
	p.expected = func(a whatif.Action) bool { return a.Group == snapshot.Key(t.group).String() }
	p.needs = append(p.needs, AccessTo("patch", t.group))
}

// restoreNode prefers a fit replica, which spares the primary the load, and then any node that could take the group.
func restoreNode(o *snapshot.Objects, res *v1alpha1.Resource) string {
	best, bestRank := "", -1
	for _, n := range o.Nodes {
		t, err := targetOf(o, res, n.Name)
		if err != nil {
			continue
		}
		rank := 1
		switch {
		case t.unavailable():
			rank = 0
		case t.instance.Role == v1alpha1.RolePrimary:
			rank = 2
		case t.instance.Fit:
			rank = 3
		}
		if rank > bestRank {
			best, bestRank = n.Name, rank
		}
	}
	return best
}

func (t *target) unavailable() bool {
	return replication.Absent(t.instance) || slices.ContainsFunc(t.objects.Nodes, func(n *v1alpha1.Node) bool {
		return n.Name == t.instance.Node && (n.Spec.Maintenance || snapshot.NodeState(n, t.objects.View()) != model.NodeUp)
	})
}

func (t *target) checkRestore(wanted restore.Request, now time.Time) error {
	_, pending := pendingRequest(t.res)
	repeats := wanted.Change != "" && wanted.Change == pending.Change

	switch spec := snapshot.InEffect(t.res).Spec.PostgreSQL; {
	case spec == nil:
		return fmt.Errorf("%s is not of the type PostgreSQL", t.name())
	case spec.Restore == nil && wanted.Change == "":
		return fmt.Errorf("%s has no accepted spec.postgreSQL.restore: add the commands that read your backups", t.name())
	case wanted.Time.After(now):
		return fmt.Errorf("%s is in the future: check the time zone, or use --to %s", wanted.Target(), restore.Latest)
	case t.group.Spec.Maintenance, t.objects.Cluster != nil && t.objects.Cluster.Spec.Maintenance:
		return fmt.Errorf("%s is in maintenance: end that first", t.name())
	case t.unavailable():
		return fmt.Errorf("%s is down, paused, drained or in maintenance: resume it, or choose another --node", t.instance.Node)
	case t.res.Annotations[v1alpha1.PrepareRestoreAnnotation] != "" && !repeats:
		return fmt.Errorf(manual.Commands("another restore or upgrade of %s has been requested: wait for it, or cancel it with kubectl annotate resources.quorate.io/%s -n %s %s-"),
			t.name(), t.res.Name, t.res.Namespace, v1alpha1.PrepareRestoreAnnotation)
	}
	return nil
}

// restoration follows a restore, and confirms it once it is prepared.
type restoration struct {
	promotion
	id, user string
	change   restore.Change
	// consents are the forced promotions that have been requested. Each names one version of the record.
	consents []request
	// resumed says that an earlier command has made the request, and may have asked for the restart too.
	resumed  bool
	restarts int

	// seen is the state that every poll has shown from seenSince to seenLast.
	seen                restoreState
	seenSince, seenLast time.Time
}

// restoreState changes whenever the node or the command takes a step.
type restoreState struct {
	phase                    v1alpha1.RestorePhase
	role                     v1alpha1.InstanceRole
	state                    v1alpha1.ResourceState
	record, consent, restart string
}

// note records a poll that began at that time. The time that its answer took is no evidence of a stall.
func (r *restoration) note(now *target, began time.Time) {
	state := restoreState{
		phase: now.phaseOf(r.id), role: now.instance.Role, state: now.res.Status.State, record: now.instance.RecordVersion,
		consent: now.res.Annotations[v1alpha1.ForcePromotionAnnotation], restart: now.res.Annotations[v1alpha1.SimulateFailureAnnotation],
	}
	if state != r.seen {
		r.seen = state
		r.seenSince = time.Now()
	}
	r.seenLast = began
}

func (r *restoration) stalled() bool { return r.seenLast.Sub(r.seenSince) >= repeatAfter }

func (r *restoration) progress(ctx context.Context, api client.Client) ([]await.Status, error) {
	began := time.Now()
	now, err := r.target.reread(ctx, api)
	if err != nil {
		return nil, err
	}
	r.note(now, began)

	_, pending := pendingRequest(now.res)
	node, status := now.instance.Node, now.instance.Restore
	st := await.Status{Name: now.name(), Text: "waiting for " + node + " to begin"}
	switch {
	case now.res.Annotations[v1alpha1.PrepareRestoreAnnotation] == "":
		st.Text, st.Final = "the restore was cancelled", true
	case pending.ID != r.id:
		st.Text, st.Final = "another command has replaced the request", true
	case replication.Absent(now.instance):
		st.Text = describeInstance(now.instance)
	case status != nil && status.ID == r.id:
		st.Text = printable.Line(fmt.Sprintf("%s on %s: %s", status.Phase, node, status.Message))
		err = r.advance(ctx, api, now, &st)
	}
	if apierrors.IsForbidden(err) {
		st.Text, st.Final, err = err.Error(), true, nil
	}
	return []await.Status{st}, err
}

func (r *restoration) advance(ctx context.Context, api client.Client, now *target, st *await.Status) error {
	node, group := now.instance.Node, now.group
	switch now.instance.Restore.Phase {
	case v1alpha1.RestorePreparing:
	case v1alpha1.RestoreFailed:
		st.Text, st.Final = st.Text+". No data was changed", true
	case v1alpha1.RestorePrepared:
		// A consent overrides the record, so an upgrade gets it only for a record that names this node as the primary.
		if r.change == restore.Upgrade && now.instance.Primary != node {
			st.Text, st.Final = "the group has moved: run the upgrade again", true
			return nil
		}
		return r.confirm(ctx, api, now)
	case v1alpha1.RestoreConfirmed:
		if now.instance.Role == v1alpha1.RolePrimary {
			return r.restart(ctx, api, now, st)
		}
		return r.nudge(group, node, func(nudge *Plan) error { return nudge.Apply(ctx, api) })
	case v1alpha1.RestoreApplied:
		st.Text += "; " + autonomy.Where(group)
		st.Done = now.servesRestoredData()
		st.Final, st.Tentative = group.Status.State == v1alpha1.GroupFailed, true
	}
	return nil
}

// servesRestoredData reports whether the group is online with the copy that the instance has applied. The group may have
// moved since. Its new primary then has that data, unless an operator has forced another promotion.
func (t *target) servesRestoredData() bool {
	node, owner, forced := t.instance.Node, t.set.On(t.group.Status.Owner), t.set.LastForced()
	if owner == nil || owner.Role != v1alpha1.RolePrimary || t.group.Status.State != v1alpha1.GroupOnline {
		return false
	}
	return owner.Node == node || t.instance.InSync && forced != nil && forced.Node == node
}

// confirm consents to the prepared copy. An agent ignores a consent from before its own start (O43). So a consent without
// effect is withdrawn, and given again when the agent has had time to see that.
func (r *restoration) confirm(ctx context.Context, api client.Client, now *target) error {
	value := now.instance.Node + "/" + restore.Version(now.instance.RecordVersion, r.id) + "/" + r.user
	consent := request{now.res, v1alpha1.ForcePromotionAnnotation, value}

	switch {
	case !slices.ContainsFunc(r.consents, func(given request) bool { return given.value == value }):
		r.consents = append(r.consents, consent)
	case !r.stalled():
		return nil
	case now.res.Annotations[consent.annotation] == value:
		return withdraw(ctx, api, []request{consent})
	}
	return api.Patch(ctx, consent.annotated(), patchOf(now.res))
}

// restart has the primary promoted again in place. A second request could interrupt that promotion, so it is made only
// if the primary has visibly ignored the first.
func (r *restoration) restart(ctx context.Context, api client.Client, now *target, st *await.Status) error {
	mayBeUnderWay := r.resumed || r.restarts > 0 || r.nudges > 0
	if now.res.Status.State != v1alpha1.ResourceOnline || mayBeUnderWay && !r.stalled() {
		return nil
	}
	if r.restarts == maxRestarts {
		st.Text = fmt.Sprintf("%s has not applied the copy after %d requests: see its agent's log", now.instance.Node, maxRestarts)
		st.Final = true
		return nil
	}

	failure, _, err := Fail(now.res, "")
	if err != nil {
		return err
	}

	// A request that fails may still have been stored.
	r.restarts++
	r.seen = restoreState{}
	return failure.Apply(ctx, api)
}
