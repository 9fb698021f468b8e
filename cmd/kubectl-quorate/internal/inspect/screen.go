package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"golang.org/x/term"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/pkg/snapshot"
)

// screen shows looks at something, one after the other: in place on a terminal, else the first whole and then what has changed.
type screen[T any] struct {
	out     io.Writer
	now     func() time.Time
	write   func(out io.Writer, look T, paint overview.Paint) error
	changes func(before, after T) []string

	last  T
	drawn bool
}

// follow looks again at each change until the context ends, and leaves the last look in the screen. It begins with what was read at once.
func (s *screen[T]) follow(ctx context.Context, source *load.Watch, look func([]*snapshot.Objects) (T, error)) error {
	source.Start(ctx)
	defer func() { source.Stop() }()
	for {
		next, err := look(source.Clusters)
		if err == nil {
			err = s.draw(next)
		}
		if err == nil {
			err = source.Wait(ctx)
		}
		select {
		case <-ctx.Done():
			return nil
		default:
		}
		if err != nil {
			return err
		}
	}
}

func (s *screen[T]) draw(look T) error {
	before, first := s.last, !s.drawn
	s.last, s.drawn = look, true
	draw := cli.Drawing(func(w io.Writer, paint overview.Paint) error { return s.write(w, look, paint) })
	if tty := printable.Unfiltered(s.out); cli.IsTerminal(tty) {
		text, err := draw.Render(s.out)
		if err != nil {
			return err
		}
		// Each line is cleared behind its end, and the rest of the screen at last: nothing flickers.
		_, err = io.WriteString(tty, "\x1b[H"+strings.ReplaceAll(fit(text, sizeOf(tty)), "\n", "\x1b[K\n")+"\x1b[J")
		return err
	}
	if first {
		return cli.WriteColoured(s.out, draw)
	}
	var errs []error
	for _, line := range s.changes(before, look) {
		_, err := fmt.Fprintf(s.out, "%s  %s\n", s.now().Format("15:04:05"), line)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func changes(before, after []*overview.Overview) []string {
	var lines []string
	for _, look := range after {
		i := slices.IndexFunc(before, func(b *overview.Overview) bool { return b.Cluster == look.Cluster })
		if i < 0 {
			lines = append(lines, look.Cluster+": new, "+string(look.Verdict()))
			continue
		}
		lines = append(lines, overview.Changes(before[i], look)...)
	}
	for _, look := range before {
		if !slices.ContainsFunc(after, func(a *overview.Overview) bool { return a.Cluster == look.Cluster }) {
			lines = append(lines, look.Cluster+": deleted")
		}
	}
	return lines
}

// size of a terminal, in letters.
type size struct{ width, height int }

func sizeOf(out io.Writer) size {
	if f, isFile := out.(*os.File); isFile {
		if width, height, err := term.GetSize(int(f.Fd())); err == nil && width > 0 && height > 1 {
			return size{width, height}
		}
	}
	return size{80, 24}
}

// colours are the escape sequences of overview.Paint, which take no room.
var colours = regexp.MustCompile("\x1b\\[[0-9]*m")

// fit cuts the text at the end, so that its beginning does not scroll away: what is wrong stands there.
func fit(text string, s size) string {
	var b strings.Builder
	room := s.height - 1
	for line := range strings.Lines(text) {
		letters := utf8.RuneCountInString(colours.ReplaceAllString(strings.TrimRight(line, "\n"), ""))
		if room -= 1 + max(0, letters-1)/s.width; room < 0 {
			break
		}
		b.WriteString(line)
	}
	return b.String()
}
