package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/overview"
)

// Drawing writes a report, with or without colours. It may be called twice.
type Drawing func(io.Writer, overview.Paint) error

// Render returns a report that is safe to write to out unfiltered. A report whose content has control characters gets no
// colours, because its escape sequences could not be told from ours.
func (draw Drawing) Render(out io.Writer) (string, error) {
	var plain, painted strings.Builder
	if err := draw(&plain, false); err != nil {
		return "", err
	}
	if safe := printable.Text(plain.String()); safe != plain.String() || !UseColour(out) {
		return safe, nil
	}
	err := draw(&painted, true)
	return painted.String(), err
}

// WriteColoured writes a report, in colour if UseColour allows it.
func WriteColoured(out io.Writer, draw Drawing) error {
	text, err := draw.Render(out)
	if err == nil {
		_, err = io.WriteString(printable.Unfiltered(out), text)
	}
	return err
}

// Confirm asks a yes/no question. Anything but a yes counts as no.
func Confirm(in io.Reader, out io.Writer, question string) bool {
	var answer string
	_, _ = fmt.Fprint(out, question+" [y/N] ")
	_, _ = fmt.Fscanln(in, &answer) // no answer is a no
	return slices.Contains([]string{"y", "Y", "yes", "Yes", "YES"}, answer)
}

// ConfirmChange lists the side effects of a change, if any, and asks whether to go on. Without a terminal it refuses.
func ConfirmChange(c *cobra.Command, sideEffects []string) error {
	if len(sideEffects) > 0 {
		list := "the change has side effects:\n  " + strings.Join(sideEffects, "\n  ")
		if !IsTerminal(c.InOrStdin()) {
			return BadInput(fmt.Errorf("nothing was changed: %s\nuse --yes to accept them", list))
		}
		c.PrintErrln(list)
	}
	if !IsTerminal(c.InOrStdin()) || !Confirm(c.InOrStdin(), c.ErrOrStderr(), "Continue?") {
		return BadInput(errors.New("nothing was changed"))
	}
	return nil
}

// IsTerminal reports whether the stream is a terminal.
func IsTerminal(stream any) bool {
	f, isFile := stream.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}

// UseColour reports whether out is a terminal and NO_COLOR (no-color.org) is unset.
func UseColour(out io.Writer) overview.Paint {
	return overview.Paint(IsTerminal(printable.Unfiltered(out)) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb")
}
