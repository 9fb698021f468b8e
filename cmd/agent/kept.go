package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/printable"
)

// keptFlags say where to look for kept data.
type keptFlags struct{ stateDir, store string }

type keptEntry struct {
	kept.Entry
	store kept.Store
}

func keptCommand() *cobra.Command {
	flags := &keptFlags{}
	cmd := &cobra.Command{
		Use:   "kept",
		Short: "List, restore or discard the data that repairs on this host have set aside",
		Long: "List, restore or discard the data that repairs on this host have set aside.\n" +
			"It needs neither a running agent nor the API server.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.PersistentFlags().StringVar(&flags.stateDir, "state-dir", defaultStateDir, "the agent's state directory")
	cmd.PersistentFlags().StringVar(&flags.store, "store", "",
		"read only this directory of kept data, such as on a reinstalled host")
	cmd.AddCommand(keptListCommand(flags), keptRestoreCommand(flags), keptDiscardCommand(flags))
	return cmd
}

func (f *keptFlags) stores() ([]kept.Store, error) {
	if f.store == "" {
		if _, err := os.Stat(f.stateDir); err != nil {
			return nil, fmt.Errorf("%w: run this on a cluster host, or set --state-dir or --store", err)
		}
		return kept.Stores(f.stateDir)
	}
	if _, err := os.Stat(f.store); err != nil {
		return nil, fmt.Errorf("reading --store: %w", err)
	}
	dir, err := filepath.Abs(f.store)
	return []kept.Store{{Dir: dir}}, err
}

// entries warns about the stores that it cannot read, so that they do not hide the others.
func (f *keptFlags) entries(cmd *cobra.Command) ([]keptEntry, error) {
	stores, err := f.stores()
	all := []keptEntry{}
	for _, store := range stores {
		_, missing := os.Stat(store.Dir)
		entries, unreadable := store.List()
		if problem := errors.Join(missing, unreadable); problem != nil {
			cmd.PrintErrf("warning: %v; if its volume is not mounted, this list is incomplete\n", problem)
		}
		for _, entry := range entries {
			all = append(all, keptEntry{entry, store})
		}
	}
	sort.SliceStable(all, func(i, j int) bool { return all[i].Created.Before(all[j].Created) })
	return all, err
}

func (f *keptFlags) find(cmd *cobra.Command, id string) (keptEntry, error) {
	entries, err := f.entries(cmd)
	if err != nil {
		return keptEntry{}, err
	}
	at := slices.IndexFunc(entries, func(e keptEntry) bool { return e.ID == id })
	if at < 0 {
		return keptEntry{}, fmt.Errorf("this host keeps nothing with the id %q: see quorate-agent kept list", id)
	}
	return entries[at], nil
}

func oneKeptID(cmd *cobra.Command, args []string) error {
	if len(args) == 2 && cmd.Flag("to") != nil {
		return errors.New("name one id, and give the new path with --to")
	}
	if len(args) != 1 {
		return errors.New("name one id from quorate-agent kept list")
	}
	return nil
}

func keptListCommand(flags *keptFlags) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the kept data, oldest first",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			entries, err := flags.entries(cmd)
			if err != nil {
				return err
			}
			return show(cmd.OutOrStdout(), entries, output, func(w io.Writer) error { return printKept(w, entries) })
		},
	}
	cmd.Flags().StringVarP(&output, "output", "o", "", "output format: json or yaml (default: a table)")
	return cmd
}

func printKept(out io.Writer, entries []keptEntry) error {
	if len(entries) == 0 {
		_, err := fmt.Fprintln(out, "This host keeps no data.")
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(table, "ID\tOWNER\tSIZE\tKEPT\tDATA\tREASON")
	for _, e := range entries {
		size := "-"
		var paths []string
		for _, item := range e.Items {
			size = fmt.Sprintf("%.1f MiB", float64(e.Bytes)/(1<<20))
			paths = append(paths, item.Path)
		}
		if e.External != nil {
			paths = append(paths, e.External.Location)
		}
		if e.State == kept.Moving {
			e.Reason += " (interrupted)"
		}
		_, _ = fmt.Fprintf(table, "%s\t%s\t%s\tuntil %s\t%s\t%s\n",
			e.ID, printable.Line(e.Owner), size, keptUntil(e.Entry),
			printable.Line(strings.Join(paths, ",")), printable.Line(e.Reason))
	}
	return table.Flush()
}

func keptUntil(e kept.Entry) string {
	switch {
	case e.Expires():
		return e.Confirmed.Add(kept.Retention).Format(time.DateOnly)
	case e.Hold || e.State == kept.Unreadable:
		return "discarded"
	}
	return "verified"
}

func keptRestoreCommand(flags *keptFlags) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use:   "restore ID",
		Short: "Copy kept data back to its place, or to a new path",
		Long:  "Copy kept data back to its place, or to a new path. The files that it replaces are kept in turn.",
		Args:  oneKeptID,
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := flags.find(cmd, args[0])
			if err != nil {
				return err
			}
			if cmd.Flags().Changed("to") {
				return copyKept(cmd, e, to)
			}
			replaced, err := e.store.Restore(cmd.Context(), e.ID)
			if replaced.ID != "" {
				cmd.Printf("Kept the present data as %s.\n", replaced.ID)
			}
			if errors.Is(err, kept.ErrInUse) {
				return fmt.Errorf("%w: take the group of %s offline first, or use --to", err, e.Owner)
			} else if err == nil {
				cmd.Printf("Restored %s.\n", e.ID)
			}
			return err
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "copy to this new path, and leave the present data as it is")
	return cmd
}

func copyKept(cmd *cobra.Command, e keptEntry, to string) error {
	if !filepath.IsAbs(to) { // quorate-on-host runs in the host's root directory
		return fmt.Errorf("--to %q is not an absolute path: give one, such as /var/tmp/rescue", to)
	}
	copies, err := e.store.RestoreTo(cmd.Context(), e.ID, filepath.Clean(to))
	if err != nil {
		return err
	}
	for _, item := range copies {
		cmd.Printf("Copied the kept %s to %s\n", printable.Line(item.Path), printable.Line(item.Location))
	}
	return nil
}

func keptDiscardCommand(flags *keptFlags) *cobra.Command {
	var force bool
	cmd := &cobra.Command{
		Use:   "discard ID",
		Short: "Delete kept data",
		Args:  oneKeptID,
		RunE: func(cmd *cobra.Command, args []string) error {
			e, err := flags.find(cmd, args[0])
			if err != nil {
				return err
			}
			if !e.Expires() && !force {
				return fmt.Errorf("%s may hold data that exists nowhere else: check it, then add --force", e.ID)
			}
			if err := e.store.Discard(cmd.Context(), e.ID); err != nil {
				return err
			}
			cmd.Printf("Discarded %s.\n", e.ID)
			return nil
		},
	}
	cmd.Flags().BoolVar(&force, "force", false, "also delete data that would not expire by itself")
	return cmd
}
