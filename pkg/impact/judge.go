package impact

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
	"github.com/quorate/quorate/pkg/whatif"
)

const (
	// maxWarnings and maxBytes keep the warnings of one answer below the 4096 bytes after which an API server cuts them.
	maxWarnings = 12
	maxBytes    = 300
)

// Verdict is what there is to say about a change.
type Verdict struct {
	// Refusals say why the object must not be accepted; empty when it may.
	Refusals []string
	// Warnings say what the change would do, and what is odd about the object. They are in one line each.
	Warnings []string
}

// Options are what a judgement depends on beside the objects.
type Options struct {
	Now time.Time
	// GiveUp is asked now and then; its error ends the judgement. Nil never gives up.
	GiveUp func() error
}

// Judge says what would follow if the event happened to the objects of a running cluster: an Apply of one object, or a Delete. The objects are not
// changed. With an error the verdict has what was found until then.
func Judge(o *snapshot.Objects, e whatif.Event, opts Options) (Verdict, error) {
	var v Verdict
	if e.Kind == whatif.Apply {
		for _, f := range whatif.Findings(o, e.Objects) {
			if f.Certain && about(&f, e.Objects) {
				v.Refusals = append(v.Refusals, f.Text())
			} else {
				v.Warnings = append(v.Warnings, line(f.Text()))
			}
		}
	}
	if len(v.Refusals) > 0 {
		v.Warnings = nil
		return v, nil
	}
	var err error
	if o.Cluster != nil {
		var effects []string
		effects, err = effectsOf(o, e, opts)
		v.Warnings = append(effects, v.Warnings...) // what runs comes first
	}
	if more := len(v.Warnings) - maxWarnings; more > 0 {
		v.Warnings = append(v.Warnings[:maxWarnings:maxWarnings], fmt.Sprintf(manual.Commands("and %d more: run kubectl quorate simulate for the full list"), more))
	}
	return v, err
}

// about says that the finding is about an object that is applied. One that is about another object may be gone, or changed, a moment later.
func about(f *validation.Finding, applied *snapshot.Objects) bool {
	switch f.Kind {
	case validation.KindGroup:
		for _, g := range applied.Groups {
			if g.Namespace == f.Namespace && g.Name == f.Name {
				return true
			}
		}
	case validation.KindResource:
		for _, r := range applied.Resources {
			if r.Namespace == f.Namespace && r.Name == f.Name {
				return true
			}
		}
	case validation.KindQuorum:
		return applied.Quorum != nil && applied.Quorum.Name == f.Name
	}
	return false
}

// effectsOf tells what the event does to groups that run, and which groups have no place afterwards that had one, or are new. Of a cluster without
// quorum there is nothing to tell: nothing runs.
func effectsOf(o *snapshot.Objects, e whatif.Event, opts Options) ([]string, error) {
	if opts.GiveUp != nil {
		if err := opts.GiveUp(); err != nil {
			return nil, err
		}
	}
	world := whatif.New(whatif.Options{Objects: o, Now: opts.Now, Live: true, GiveUp: opts.GiveUp})
	before, err := world.Start()
	if err != nil || !before.Quorate {
		return nil, err
	}
	after, err := world.Do(e)
	if err != nil {
		return nil, err
	}
	if !after.Quorate {
		return []string{line(fmt.Sprintf("the cluster loses quorum, and all %d online groups stop", len(before.Placement)))}, nil
	}
	var told []string
	stopped := map[string]bool{}
	for i := range after.Actions {
		a := &after.Actions[i]
		if !a.Disturbs() {
			continue
		}
		stopped[a.Group] = a.Action == whatif.Offline || a.Action == whatif.Fail
		_, homeless := after.Unplaced[a.Group]
		told = append(told, line(sentence(a, homeless)))
	}
	for _, group := range slices.Sorted(maps.Keys(after.Unplaced)) {
		if _, already := before.Unplaced[group]; !already && !stopped[group] {
			u := after.Unplaced[group]
			told = append(told, line("group "+group+" has no node to run on: "+cmp.Or(u.Message, u.Reason)))
		}
	}
	return told, nil
}

// sentence tells of one action; homeless says that the group is wanted online and has no node afterwards.
func sentence(a *whatif.Action, homeless bool) string {
	because := cmp.Or(a.Message, a.Reason)
	switch a.Action {
	case whatif.Change:
		return "group " + a.Group + " on " + a.From + ": " + because
	case whatif.Offline, whatif.Fail:
		text := "group " + a.Group + " stops on " + a.From
		if homeless {
			text += " and has no other node to run on"
		}
		return text + ": " + because
	case whatif.Restart:
		return "group " + a.Group + " is restarted on " + a.From + ": " + because
	case whatif.Move, whatif.Failover, whatif.Failback, whatif.Online:
		if a.From == a.To {
			return "group " + a.Group + " stays on " + a.From + ": " + because // a move that is refused
		}
	}
	return "group " + a.Group + " moves from " + a.From + " to " + a.To + ": " + because
}

// line makes a warning of a sentence: one line, of bounded length.
func line(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes-len("...")], "") + "..."
}
