// Package lastoutput reads the end of a resource's output from its log file or from the journal.
package lastoutput

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// Mark is a position in a resource's output. The zero Mark is its beginning.
type Mark struct {
	time time.Time
	// size is that of the log, and rotated is when its older part was last written.
	size    int64
	rotated time.Time
}

// End returns the present end of the output. It starts no process.
func End(source resourcetype.OutputSource) Mark {
	if source.File != "" {
		return endOfFile(source.File)
	}
	return Mark{time: time.Now()}
}

// Query selects the last lines of an output.
type Query struct {
	// After leaves out what was written before it.
	After Mark
	// Lines and Bytes are upper limits.
	Lines, Bytes int
	// Annotated adds what the journal knows besides the output: the time of each line, and systemd's messages about a unit.
	Annotated bool
}

// Tail is the result of a Query. Text is as the workload wrote it, and may contain any bytes.
type Tail struct {
	Text string
	// Truncated means that Query.Bytes left out some of the requested lines.
	Truncated bool
}

// Read returns the end of the output. It is empty if the resource has written nothing on this host.
func Read(ctx context.Context, source resourcetype.OutputSource, q Query) (Tail, error) {
	var text string
	var err error
	switch {
	case source.File != "":
		text, err = readFile(source.File, q)
	case source.Unit != "", source.Identifier != "":
		text, err = readJournal(ctx, source, q)
	}
	return limit(text, q), err
}

// limit applies the limits. The readers return more than q.Bytes if there is more. It cuts within a line only if the last line alone
// is too long.
func limit(text string, q Query) Tail {
	lines := slices.Collect(strings.Lines(text))
	text = strings.Join(lines[max(0, len(lines)-q.Lines):], "")
	excess := len(text) - q.Bytes
	if excess <= 0 {
		return Tail{Text: text}
	}
	if _, whole, _ := strings.Cut(text[excess-1:], "\n"); whole != "" {
		return Tail{Text: whole, Truncated: true}
	}
	return Tail{Text: text[excess:], Truncated: true}
}

// Excerpt returns the last lines of a text that fit into size bytes, as one printable line.
func Excerpt(text string, size int) string {
	const separator, ellipsis = "; ", "…"
	var kept []string
	for _, line := range slices.Backward(strings.Split(text, "\n")) {
		line = printable.Line(strings.TrimSpace(line))
		if line == "" {
			continue
		}
		if len(line) > size {
			if len(kept) == 0 && size > len(ellipsis) {
				return ellipsis + strings.ToValidUTF8(line[len(line)-size+len(ellipsis):], "")
			}
			break
		}
		kept = append(kept, line)
		size -= len(line) + len(separator)
	}
	slices.Reverse(kept)
	return strings.Join(kept, separator)
}
