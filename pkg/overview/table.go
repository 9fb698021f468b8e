package overview

import (
	"strings"
	"unicode/utf8"
)

// Paint colours words for a terminal; the zero value leaves them as they are.
type Paint bool

// colour is an ANSI code; empty for none.
type colour string

const (
	red    colour = "31"
	yellow colour = "33"
	green  colour = "32"
	bold   colour = "1"
)

func (p Paint) word(text string, c colour) string {
	if !p || c == "" || text == "" {
		return text
	}
	return "\x1b[" + string(c) + "m" + text + "\x1b[0m"
}

// colourOf is the colour of a state.
func colourOf(state string) colour {
	switch state {
	case "Online", "Up", "Primary", string(Healthy):
		return green
	case "Failed", "Down", "Offline", string(Unhealthy), string(Error):
		return red
	case "Pending", "PartialOnline", "Paused", "Joining", "Syncing", "Stopped", "Unknown", "OnlinePending", "OfflinePending", string(Warning), string(Degraded):
		return yellow
	}
	return ""
}

// table has rows of equally many cells, the first of them the heading. painted are the columns that have states in them.
type table struct {
	rows    [][]string
	painted int
}

func (t *table) add(cells ...string) { t.rows = append(t.rows, cells) }

// write pads by what is seen: text/tabwriter would count the colours as letters.
func (t *table) write(b *strings.Builder, p Paint) {
	if len(t.rows) == 0 {
		return
	}
	width := make([]int, len(t.rows[0]))
	for _, row := range t.rows {
		for i, cell := range row {
			width[i] = max(width[i], utf8.RuneCountInString(cell))
		}
	}
	for n, row := range t.rows {
		last := len(row) - 1
		for last > 0 && row[last] == "" {
			last--
		}
		for i, cell := range row[:last+1] {
			c := colour("")
			switch {
			case n == 0:
				c = bold
			case i == t.painted:
				c = colourOf(cell)
			}
			b.WriteString(p.word(cell, c))
			if i < last {
				b.WriteString(strings.Repeat(" ", width[i]-utf8.RuneCountInString(cell)+3))
			}
		}
		b.WriteByte('\n')
	}
}
