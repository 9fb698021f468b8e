// Package receiver formats notifications, and delivers them by mail, webhook or program.
package receiver

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/problem"
)

// The values of Alert.Status. Prometheus' formats have no events, so those are sent as firing.
const (
	Firing   = "firing"
	Resolved = "resolved"
	Event    = "event"
)

const (
	// shownAlike is how many alerts with one reason and status a text describes.
	shownAlike = 3
	maxSubject = 160
	maxText    = 32 << 10
)

// Alert is a problem that has begun or ended, or something that has happened.
type Alert struct {
	// ID is the same on all hosts, and in the message about the recovery.
	ID       string           `json:"id"`
	Status   string           `json:"status"`
	Severity problem.Severity `json:"severity"`
	Reason   string           `json:"reason"`
	Object   string           `json:"object"`
	Message  string           `json:"message"`
	Risk     string           `json:"risk,omitempty"`
	Next     string           `json:"next,omitempty"`
	Since    time.Time        `json:"since"`
}

// Message is one notification. It has at least one alert, the most important first.
type Message struct {
	Cluster, Host string
	Time          time.Time
	Alerts        []Alert
}

func (a *Alert) heading() string {
	label := string(a.Severity)
	if a.Status == Resolved {
		label = "Resolved"
	}
	return printable.Line(label + ": " + a.Reason + " " + a.Object)
}

func (m *Message) status() string {
	if slices.ContainsFunc(m.Alerts, func(a Alert) bool { return a.Status != Resolved }) {
		return Firing
	}
	return Resolved
}

func (m *Message) subject() string {
	subject := shorten("[Quorate "+m.Cluster+"] "+m.Alerts[0].heading(), maxSubject)
	if more := len(m.Alerts) - 1; more > 0 {
		subject += fmt.Sprintf(" (and %d more)", more)
	}
	return subject
}

func (m *Message) text() string {
	var b strings.Builder
	alike := map[string]int{}
	for _, a := range m.Alerts {
		b.WriteString(a.heading() + "\n")
		if alike[a.Status+a.Reason]++; alike[a.Status+a.Reason] > shownAlike {
			continue
		}
		lines := [][2]string{{"What", a.Message}, {"Risk", a.Risk}, {"Next", a.Next}}
		if a.Status == Resolved {
			lines = [][2]string{{"Was", a.Message}}
		}
		for _, line := range append(lines, [2]string{"Since", a.Since.UTC().Format(time.RFC3339)}) {
			if line[1] != "" {
				b.WriteString("  " + line[0] + ": " + printable.Line(line[1]) + "\n")
			}
		}
		b.WriteByte('\n')
	}
	footer := fmt.Sprintf("Sent by %s of cluster %s at %s.\n", m.Host, m.Cluster, m.Time.UTC().Format(time.RFC3339))
	return shorten(b.String(), maxText) + footer
}

func shorten(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "... "
}

// expand replaces the placeholders in one pass, so that the values stay text.
func (m *Message) expand(template string, encode func(string) string) string {
	return strings.NewReplacer(
		"${subject}", encode(m.subject()), "${text}", encode(m.text()), "${status}", m.status(),
		"${severity}", string(m.Alerts[0].Severity), "${cluster}", encode(m.Cluster),
	).Replace(template)
}
