package overview

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/plural"
	"github.com/quorate/quorate/internal/printable"
)

const (
	// shownRows is how many nodes, and groups, are shown; those that are not as they are wanted come first.
	shownRows = 20
	// shownAlike is how many findings of the same kind, severity and reason are shown one by one.
	shownAlike = 3
	// shownHead and shownTail are how many characters of a long message are shown. The cause is usually at its start, and the cure at its end.
	shownHead, shownTail = 300, 200
)

// Style is how an overview is written.
type Style struct {
	Now   time.Time
	Paint Paint
	// Wide shows every finding and group, whole messages and more columns.
	Wide bool
	// Namespace is the namespace to which the objects were limited; empty for all.
	Namespace string
}

// none is the sentence for an empty list.
func (s Style) none(what string) string {
	return "There are no " + what + s.Scope() + ".\n"
}

// Scope is the phrase that names the namespace, with a leading space. It is empty for all namespaces.
func (s Style) Scope() string {
	if s.Namespace == "" {
		return ""
	}
	return fmt.Sprintf(" in namespace %q", s.Namespace)
}

// Write writes an overview for people: one screen, unless it is to be wide.
func (v *Overview) Write(w io.Writer, s Style) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s\n", s.Paint.word(v.Cluster+":", bold), s.Paint.word(v.summary(), colourOf(string(v.Verdict()))))
	if len(v.Findings) > 0 {
		b.WriteByte('\n')
		v.writeFindings(&b, s)
	}
	fmt.Fprintf(&b, "\n%s   %s\n", s.Paint.word("QUORUM", bold), v.Quorum.sentence())
	if s.Wide && v.FunctionalLevel > 0 {
		fmt.Fprintf(&b, "%s    functional level %d\n", s.Paint.word("LEVEL", bold), v.FunctionalLevel)
	}
	b.WriteByte('\n')
	v.writeNodes(&b, s)
	b.WriteByte('\n')
	v.writeGroups(&b, s)
	v.writeMigrations(&b, s)
	v.writeInstances(&b, s)
	_, err := io.WriteString(w, b.String())
	return err
}

// summary is the verdict with the number of findings of each severity.
func (v *Overview) summary() string {
	count := map[Severity]int{}
	for i := range v.Findings {
		count[v.Findings[i].Severity]++
	}
	var parts []string
	for _, s := range []Severity{Error, Warning, Notice} {
		if count[s] > 0 {
			parts = append(parts, Count(count[s], strings.ToLower(string(s))))
		}
	}
	if len(parts) == 0 {
		return string(v.Verdict())
	}
	return string(v.Verdict()) + ", " + strings.Join(parts, ", ")
}

// Count is a number with its noun, in the plural if need be.
func Count(n int, noun string) string { return plural.Count(n, noun) }

func (v *Overview) writeFindings(b *strings.Builder, s Style) {
	type likeness struct {
		severity     Severity
		kind, reason string
	}
	alike := map[likeness]int{}
	for i := range v.Findings {
		f := &v.Findings[i]
		key := likeness{f.Severity, f.Kind, f.Reason}
		if alike[key]++; alike[key] > shownAlike && !s.Wide {
			continue
		}
		fmt.Fprintf(b, "%s   %s: %s (%s)\n", s.severity(f), f.Object(), s.cut(f.Message), f.why(s.Now))
		if f.Next != "" {
			fmt.Fprintf(b, "          next: %s\n", f.Next)
		}
	}
	if s.Wide {
		return
	}
	for i := range v.Findings { // in their order, each kind once
		f := &v.Findings[i]
		key := likeness{f.Severity, f.Kind, f.Reason}
		if more := alike[key] - shownAlike; more > 0 {
			fmt.Fprintf(b, "%s   %s of kind %s with reason %s: -o wide shows them\n", s.severity(f), Count(more, "more finding"), f.Kind, f.Reason)
			delete(alike, key)
		}
	}
}

// severity is a column of its own.
func (s Style) severity(f *Finding) string {
	return s.Paint.word(fmt.Sprintf("%-7s", f.Severity), colourOf(string(f.Severity)))
}

func (f *Finding) why(now time.Time) string {
	if f.Since.IsZero() {
		return f.Reason
	}
	return f.Reason + ", for " + Age(now, f.Since)
}

func (s Style) cut(message string) string {
	message = printable.Line(message)
	letters := []rune(message)
	if s.Wide || len(letters) <= shownHead+shownTail {
		return message
	}
	return string(letters[:shownHead]) + " ... " + string(letters[len(letters)-shownTail:])
}

// Age is how long ago a time was, as kubectl writes it; - when it is not known.
func Age(now time.Time, at *metav1.Time) string {
	if at.IsZero() {
		return "-"
	}
	return duration.HumanDuration(max(0, now.Sub(at.Time)))
}

func (q *Quorum) sentence() string {
	text := fmt.Sprintf("%s, %d required", Count(int(q.VotesPresent), "vote"), q.VotesRequired)
	if q.VotesRemoved > 0 {
		text += fmt.Sprintf(" (dynamic votes removed %s)", Count(int(q.VotesRemoved), "node vote"))
	}
	switch {
	case !q.Quorate:
		text = "no quorum is reported"
	case q.VotesPresent == 0:
		text = "the vote count is unknown"
	case q.FailuresLeft == 1:
		text += "; tolerates 1 more node failure"
	case q.FailuresLeft > 1:
		text += fmt.Sprintf("; tolerates %d more node failures, one at a time", q.FailuresLeft)
	default:
		text += "; tolerates no further node failure"
	}
	if q.Forced {
		text += "; forced by an operator"
	}
	if q.Witness == string(v1alpha1.WitnessNone) {
		return text + "; no witness"
	}
	text += "; witness " + q.Witness
	if q.WitnessHolder != "" {
		text += " by " + q.WitnessHolder
	}
	return text
}

func (v *Overview) writeNodes(b *strings.Builder, s Style) {
	t := table{painted: 1}
	heading := []string{"NODE", "STATE", "GROUPS", "SINCE", "NOTES"}
	if s.Wide {
		heading = []string{"NODE", "STATE", "GROUPS", "SINCE", "ID", "AGENT", "NOTES"}
	}
	t.add(heading...)
	for i := range v.Nodes {
		if i >= shownRows && !s.Wide {
			break
		}
		n := &v.Nodes[i]
		cells := []string{n.Name, n.State, strconv.Itoa(n.Groups), Age(s.Now, n.Since)}
		if s.Wide {
			cells = append(cells, strconv.Itoa(int(n.ID)), cmp.Or(n.Version, "-"))
		}
		t.add(append(cells, strings.Join(n.Notes, ", "))...)
	}
	t.write(b, s.Paint)
	if more := len(v.Nodes) - shownRows; more > 0 && !s.Wide {
		fmt.Fprintf(b, "and %s: -o wide shows them\n", Count(more, "more node"))
	}
}

func (v *Overview) writeGroups(b *strings.Builder, s Style) {
	t := table{painted: 1}
	heading := []string{"GROUP", "STATE", "NODE", "SINCE", "LAST FAILOVER"}
	if s.Wide {
		heading = append(heading, "EPOCH", "REASON")
	}
	judged := slices.ContainsFunc(v.Groups, func(g Group) bool { return g.Takeover != nil })
	if judged {
		heading = append(heading, "STANDBYS")
	}
	t.add(heading...)
	hidden, well := v.MoreGroups, v.MoreGroups
	for i := range v.Groups {
		g := &v.Groups[i]
		if i >= shownRows && !s.Wide {
			if hidden++; g.Ready {
				well++
			}
			continue
		}
		cells := []string{g.Namespace + "/" + g.Name, g.State, cmp.Or(g.Node, "-"), Age(s.Now, g.Since), Age(s.Now, g.LastFailover)}
		if s.Wide {
			cells = append(cells, strconv.FormatInt(g.Epoch, 10), g.Reason)
		}
		if judged {
			cells = append(cells, g.Takeover.cell(s.Wide))
		}
		t.add(cells...)
	}
	if len(v.Groups) == 0 {
		b.WriteString(s.none("groups"))
		return
	}
	t.write(b, s.Paint)
	if hidden > 0 && v.Stale {
		fmt.Fprintf(b, "and %s, all Unknown: -o wide shows them\n", Count(hidden, "more group"))
	} else if hidden > 0 {
		fmt.Fprintf(b, "and %s, %d of them Ready: -o wide shows them\n", Count(hidden, "more group"), well)
	}
}
