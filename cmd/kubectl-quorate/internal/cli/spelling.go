package cli

import (
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/pkg/audit/report"
)

const (
	// pluginName is how help texts and status messages spell this program.
	pluginName = "kubectl quorate"
	// standaloneName is the name under which the `quorate` command of a standalone cluster runs this program.
	standaloneName = "quorate"
)

// kubectlCommand matches the start of a kubectl command line. A standalone host has kubectl only as `quorate kubectl`.
var kubectlCommand = regexp.MustCompile(`(?:\bquorate )?\b(kubectl (?:-n|annotate|apply|create|delete|describe|edit|get|kustomize|label|patch) )`)

// PrintsData is the annotation of a command whose standard output is the user's data, and must not be respelled.
const PrintsData = "prints-data"

// respeller makes hints name the standalone command. It works on the output, because many hints come from the manager and the
// agents. It replaces only within one write.
type respeller struct{ out io.Writer }

func (r respeller) Write(p []byte) (int, error) {
	if _, err := io.WriteString(r.out, respell(r, string(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

// respell returns the text with the program's name as out would print it.
func respell(out io.Writer, text string) string {
	if _, respells := out.(respeller); !respells {
		return text
	}
	return StandaloneSpelling(text)
}

// StandaloneSpelling returns the text with its commands as they are typed on a host of a standalone cluster.
func StandaloneSpelling(text string) string {
	text = strings.ReplaceAll(text, pluginName, standaloneName)
	return kubectlCommand.ReplaceAllString(text, standaloneName+" $1")
}

// Unfiltered returns the stream behind a command's output, for archives, child processes and our own escape sequences.
func Unfiltered(out io.Writer) io.Writer {
	if r, respells := out.(respeller); respells {
		out = r.out
	}
	return printable.Unfiltered(out)
}

// respellOutput respells everything that is printed for people. Manifests, JSON and logs stay as they are.
func respellOutput(root *cobra.Command) {
	out := root.OutOrStdout()
	root.SetOut(respeller{out})
	root.SetErr(respeller{root.ErrOrStderr()})
	root.PersistentPreRun = func(c *cobra.Command, _ []string) {
		format := c.Flag("output")
		structured := format != nil && (format.Value.String() == report.JSON || format.Value.String() == report.YAML)
		if structured || c.Annotations[PrintsData] != "" {
			root.SetOut(out)
		}
	}
}
