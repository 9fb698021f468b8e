package cli

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/nearest"
)

// explainArguments makes c and all commands below it answer wrong arguments with what they expect, in place of cobra's terse errors.
// Commands that return BadInput have their own message. Exit codes do not change.
func explainArguments(c *cobra.Command) {
	for _, sub := range c.Commands() {
		explainArguments(sub)
	}
	validate := c.Args
	if validate == nil {
		return
	}
	c.Args = func(c *cobra.Command, args []string) error {
		err := validate(c, args)
		if _, explained := errors.AsType[inputError](err); err == nil || explained {
			return err
		}
		if c.HasAvailableSubCommands() && len(args) > 0 {
			return unknownCommand(c, args[0])
		}
		return wrongArguments(c, args)
	}
}

func unknownCommand(c *cobra.Command, name string) error {
	var names []string
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			names = append(names, sub.Name())
		}
	}
	hint := ""
	if nearest.To(name, names) != "" {
		hint = nearest.Hint(name, names)
	}
	return fmt.Errorf("unknown command %q; usage: %s %s%s", name, c.CommandPath(), strings.Join(names, "|"), hint)
}

// wrongArguments shows the usage line, and suggests -f if the command reads manifests and an argument names a file.
func wrongArguments(c *cobra.Command, args []string) error {
	hint := ""
	if f := c.Flags().Lookup("filename"); f != nil && f.Value.Type() == "stringArray" { // a single -f can be a file to write
		for _, arg := range args {
			if _, err := os.Stat(arg); err == nil || arg == "-" {
				hint = fmt.Sprintf("; to read %q, put -f before it", arg)
				break
			}
		}
	}
	return fmt.Errorf("wrong number of arguments (%d); usage: %s%s", len(args), strings.TrimSuffix(c.UseLine(), " [flags]"), hint)
}
