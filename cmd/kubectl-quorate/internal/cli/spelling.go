package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/internal/manual"
)

const (
	// pluginName is how help texts and status messages spell this program.
	pluginName = "kubectl quorate"
	// standaloneName is the name under which the `quorate` command of a standalone cluster runs this program.
	standaloneName = "quorate"
)

// spellHelp applies manual.Commands to the help texts of a command and its subcommands.
func spellHelp(c *cobra.Command) {
	for _, text := range []*string{&c.Short, &c.Long, &c.Example} {
		*text = manual.Commands(*text)
	}
	c.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = manual.Commands(f.Usage) })
	for _, sub := range c.Commands() {
		spellHelp(sub)
	}
}
