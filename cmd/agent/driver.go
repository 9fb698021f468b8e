package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/agent/internal/conformance"
	"github.com/quorate/quorate/internal/driver"
	"github.com/quorate/quorate/pkg/cgroup"
)

func driverCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "driver", Short: "Describe and test drivers of the resource type Custom"}
	cmd.AddCommand(driverDescribeCommand(), driverTestCommand())
	return cmd
}

// driverPath resolves the name of an installed driver, or a path with a slash.
func driverPath(arg string) (string, error) {
	if strings.ContainsRune(arg, '/') {
		return filepath.Abs(arg)
	}
	path, err := driver.Find(driver.Directories(), arg)
	if err != nil {
		return "", fmt.Errorf("%w, or give a path such as ./%s", err, arg)
	}
	return path, nil
}

func driverDescribeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "describe NAME|PATH",
		Short: "Show a driver's parameters",
		Args:  cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := driverPath(args[0])
			if err != nil {
				return err
			}
			call := driver.Call{Path: path, Action: driver.Describe, Timeout: driver.DescribeTimeout}
			reply, err := call.Run(cmd.Context())
			if err := cmp.Or(err, call.Err(reply)); err != nil {
				return err
			}
			d := reply.Description
			out := tabwriter.NewWriter(cmd.OutOrStdout(), 0, 0, 2, ' ', 0)
			_, _ = fmt.Fprintf(out, "Driver:\t%s\nSummary:\t%s\nContained:\t%t\n\nPARAMETER\tREQUIRED\tSUMMARY\n", path, d.Summary, d.Contained)
			for _, p := range d.Parameters {
				_, _ = fmt.Fprintf(out, "%s\t%t\t%s\n", p.Name, p.Required, p.Summary)
			}
			return out.Flush()
		},
	}
}

func driverTestCommand() *cobra.Command {
	o := conformance.Options{Parameters: map[string]string{}}
	cmd := &cobra.Command{
		Use:   "test NAME|PATH [PARAMETER=VALUE...]",
		Short: "Test a driver against the protocol, without a cluster",
		Long: "Test a driver against the protocol, without a cluster. The test needs root. It starts, stops and kills a real resource " +
			"on this host, so do not give it the parameters of a resource that is in use. It exits with 1 at the first fault.",
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			for _, arg := range args[1:] {
				name, value, ok := strings.Cut(arg, "=")
				if !ok {
					return fmt.Errorf("%q is not a parameter: write NAME=VALUE", arg)
				}
				o.Parameters[name] = value
			}
			if o.Timeout <= 0 {
				return fmt.Errorf("--timeout must be greater than 0s, but is %s", o.Timeout)
			}
			if o.Path, err = driverPath(args[0]); err != nil {
				return err
			}
			o.CgroupRoot, o.Report = cgroup.Top(), cmd.OutOrStdout()
			return conformance.Run(cmd.Context(), o)
		},
	}
	cmd.Flags().DurationVar(&o.Timeout, "timeout", 20*time.Second, "how long an action may take without a result or a progress message")
	return cmd
}
