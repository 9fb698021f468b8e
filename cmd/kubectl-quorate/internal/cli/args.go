package cli

import "github.com/spf13/cobra"

// RangeArgs accepts between least and most arguments, and otherwise returns the usage line as bad input.
func RangeArgs(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if err := cobra.RangeArgs(least, most)(c, args); err != nil {
			return BadInput(wrongArguments(c, args))
		}
		return nil
	}
}
