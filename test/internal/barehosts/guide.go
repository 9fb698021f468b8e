package barehosts

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/test/e2e/tutorial"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
)

const guidePage = "docs/standalone.md"

// The sections of the guide that have commands.
const (
	Install     = "Install the packages"
	Form        = "Form the cluster"
	AddArbiter  = "Add the third vote"
	AddService  = "Make nginx highly available"
	FailOver    = "Test a failover"
	StoreOnDisk = "Let the API fail over"
	AddHost     = "Add a server"
)

// labValues replaces the guide's example values.
var labValues = strings.NewReplacer(
	"192.0.2.", "10.77.2.",
	"/dev/disk/by-id/YOUR-LUN", LUN,
	"amd64", runtime.GOARCH,
	"# on arbiter", "# on "+Arbiter,
	"# on any client", "# on "+lab.Client,
)

// Guide types the commands of docs/standalone.md on a lab of four bare hosts.
type Guide struct {
	// Typed counts the commands so far.
	Typed int
	// Remaining are the commands that have not been typed.
	Remaining []tutorial.Step
	// Output is what the last command printed.
	Output string

	lab        *lab.Lab
	transcript io.Writer
}

// NewGuide reads the guide from a checkout.
func NewGuide(checkout string, l *lab.Lab, transcript io.Writer) (*Guide, error) {
	page, err := os.ReadFile(filepath.Join(checkout, guidePage))
	if err != nil {
		return nil, err
	}
	return &Guide{Remaining: tutorial.Steps(string(page)), lab: l, transcript: transcript}, nil
}

// Type runs the commands of sections, and stops at the first that fails.
func (g *Guide) Type(ctx context.Context, sections ...string) error {
	for _, section := range sections {
		inSection := func(step tutorial.Step) bool { return step.Section == section }
		if !slices.ContainsFunc(g.Remaining, inSection) {
			return fmt.Errorf("%s has no commands in section %q", guidePage, section)
		}
		for _, step := range g.Remaining {
			if !inSection(step) {
				continue
			}
			if err := g.typeLine(ctx, labValues.Replace(step.Command)); err != nil {
				return fmt.Errorf("%s:%d: %s: %w\n%s", guidePage, step.Line, step.Command, err, g.Output)
			}
			g.Typed++
		}
		g.Remaining = slices.DeleteFunc(g.Remaining, inSection)
	}
	return nil
}

func (g *Guide) typeLine(ctx context.Context, line string) (err error) {
	command, host, _ := strings.Cut(line, "# on ")
	command = strings.TrimSpace(command)
	if start, printed := strings.CutSuffix(command, "..."); printed {
		command = regexp.MustCompile(`(?m)^ *` + regexp.QuoteMeta(start) + ".*").FindString(g.Output)
		if command == "" {
			return fmt.Errorf("the previous command did not print %q", start)
		}
	}
	switch {
	case command == "systemctl poweroff --force --force":
		// A lab host shares the machine's kernel, so only the lab can drop its unwritten data.
		_, err = g.lab.Kill(ctx, host)
		return err
	case strings.HasPrefix(command, "apt install") && strings.HasSuffix(command, " nginx"):
		// The hosts have no mirror, so nginx is preinstalled. A real installation would enable and start it.
		command = "yes | " + command + "; systemctl enable --quiet --now nginx"
	}
	script := "exec 2>&1\n"
	if host != lab.Client {
		script += "cd " + protocol.PackagesDir + "\n"
	}
	began := time.Now()
	g.Output, err = g.lab.Exec(ctx, host, "sh", "-ec", script+command)
	fmt.Fprintf(g.transcript, "%s# %s\n%s(%.1f s)\n", host, command, g.Output, time.Since(began).Seconds())
	return err
}
