package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/arbiter"
	"github.com/quorate/quorate/internal/printable"
)

func checkCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "check URL", Short: "Test whether a server conforms to the arbiter protocol", Args: oneArgument}
	fingerprint := cmd.Flags().String("fingerprint", "", "hash of the server's public key (default: verify with this machine's CAs)")
	key := cmd.Flags().String("key", "", "key for the URL (default: $"+arbiter.KeyVariable+")")
	rounds := cmd.Flags().Int("rounds", 100, "number of rounds of each race")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		if *rounds < 1 {
			return errors.New("--rounds must be at least 1")
		}
		client, err := arbiter.NewClient(arbiter.Endpoint{URL: args[0], Fingerprint: *fingerprint, Key: cmp.Or(*key, os.Getenv(arbiter.KeyVariable))})
		if err != nil {
			return err
		}
		defer client.Close()
		if _, err := client.List(cmd.Context()); err != nil {
			return err
		}
		var verdict error
		for requirement, err := range client.Conformance(cmd.Context(), *rounds) {
			if err != nil {
				_, _ = fmt.Fprintf(cmd.OutOrStdout(), "FAIL  %s: %s\n", requirement, printable.Line(err.Error()))
				verdict = errors.New("the server does not conform; do not use it as an arbiter")
				continue
			}
			_, _ = fmt.Fprintf(cmd.OutOrStdout(), "ok    %s\n", requirement)
		}
		return cmp.Or(cmd.Context().Err(), verdict)
	}
	return cmd
}
