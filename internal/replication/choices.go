package replication

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Choice is one way to get a primary again.
type Choice struct {
	Kind ChoiceKind `json:"kind"`
	Node string     `json:"node"`
	// Cost says what the choice would lose.
	Cost string `json:"cost"`
}

// ChoiceKind is what an operator would do.
type ChoiceKind string

// Kinds of choices.
const (
	// Wait waits for a node to return, or for its instance to start.
	Wait ChoiceKind = "Wait"
	// Move moves the group to a fit instance.
	Move ChoiceKind = "Move"
	// Promote forces the promotion of an instance.
	Promote ChoiceKind = "Promote"
)

func (c Choice) String() string {
	verb := map[ChoiceKind]string{Wait: "wait for", Move: "move the group to", Promote: "promote"}[c.Kind]
	return fmt.Sprintf("%s %s (%s)", verb, c.Node, c.Cost)
}

// Choices lists the ways to get a primary while none runs. Those that lose nothing come first.
func (s Set) Choices() []Choice {
	var safe, lossy []Choice
	for at := range s {
		switch i := &s[at]; {
		case i.Fit:
			safe = append(safe, Choice{Move, i.Node, "loses nothing"})
		case s.complete(i) && (Absent(i) || Unusable(i) != ""):
			safe = append(safe, Choice{Wait, i.Node, "it has every acknowledged write"})
		case Absent(i) && !i.Empty && (s.Record() == nil || s.undecided(i)):
			safe = append(safe, Choice{Wait, i.Node, "it may have newer data"})
		case Unusable(i) == "":
			lossy = append(lossy, Choice{Promote, i.Node, s.Loss(i)})
		}
	}
	return append(safe, lossy...)
}

// undecided reports whether an absent node may be in sync according to a record that it has not reported.
func (s Set) undecided(i *v1alpha1.ResourceInstance) bool {
	return compareVersions(i.RecordVersion, s.Record().RecordVersion) < 0 && i.OutOfSyncSince == nil && !i.ManualFailover
}

// complete reports whether the instance has every acknowledged write according to the newest record and to its data.
func (s Set) complete(i *v1alpha1.ResourceInstance) bool {
	record := s.Record()
	intact := !i.Empty && !LacksWrites(i) && i.Reason != v1alpha1.InstanceReasonDataDamaged
	return record != nil && i.InSync && intact && (!record.ManualFailover || record.Primary == i.Node)
}

// Unusable says why even an operator cannot promote the instance, or returns "".
func Unusable(i *v1alpha1.ResourceInstance) string {
	switch {
	case Absent(i):
		return i.Message
	case i.Empty:
		return "it has no data"
	case i.Role == v1alpha1.RoleSyncing:
		return fmt.Sprintf("its copy of the data is incomplete (%d%%)", i.SyncPercent)
	case i.Fit:
		return ""
	case i.Reason == v1alpha1.InstanceReasonNotReady, i.Reason == v1alpha1.InstanceReasonFailed, i.RecordVersion == "",
		i.Reason == v1alpha1.InstanceReasonForeignData && HasRecord(&i.InstanceStatus):
		return cmp.Or(i.Message, i.Reason, "it is not ready")
	}
	return ""
}

// Loss says what a forced promotion of the instance would lose.
func (s Set) Loss(i *v1alpha1.ResourceInstance) string {
	var text string
	record := s.Record()
	switch {
	case record == nil:
		text = "adopts its data, and loses any writes that only other nodes have"
	case LacksWrites(i): // the gap may begin before OutOfSyncSince
		text = "loses the writes that are missing from its data, which may have been acknowledged"
	case i.Reason == v1alpha1.InstanceReasonDataDamaged:
		text = "may lose acknowledged writes, because its data is damaged"
	case i.Reason == v1alpha1.InstanceReasonDiverged: // kept data that was put back is much older than OutOfSyncSince
		text = "loses all writes that the other copies have taken since they diverged from it, however long ago"
	case i.OutOfSyncSince != nil:
		text = "loses the writes acknowledged since " + i.OutOfSyncSince.UTC().Format(time.RFC3339)
	case i.ManualFailover && i.InSync:
		text = "loses the writes that " + record.Primary + " had not replicated to it"
	case i.InSync:
		text = "loses any newer writes that only an absent node has"
	default:
		text = "may lose acknowledged writes; how many is unknown"
	}
	if i.Position != "" {
		text += "; its data ends at " + i.Position
	}
	return text
}

// Sentence joins choices for a message.
func Sentence(choices []Choice) string {
	texts := make([]string, 0, len(choices))
	for _, c := range choices {
		texts = append(texts, c.String())
	}
	return strings.Join(texts, ", or ")
}
