package pacemaker

import (
	"fmt"
	"maps"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/internal/importer/merge"
	"github.com/quorate/quorate/internal/importer/report"
	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/snapshot"
)

const existingHelp = `

With --existing or -f, the manifests add the workloads to a cluster whose nodes are those hosts.
That is the default on a host of a standalone cluster.`

// readExisting returns the cluster to add to, or nil for a new one. It sets the name of the cluster.
func (o *importOptions) readExisting(c *cobra.Command) (*snapshot.Objects, error) {
	byDefault := !c.Flags().Changed("existing") && (!o.Live() || o.OnOwnHost())
	if !o.existing && !byDefault {
		return nil, nil
	}
	existing, err := o.Read(c)
	if err != nil {
		return nil, err
	}
	if existing.Cluster == nil {
		return nil, fmt.Errorf("there is no Cluster %q: to import a new one, add --existing=false", existing.Name)
	}
	o.Cluster = existing.Name
	return existing, nil
}

// withKnownAddresses adds the addresses of the existing nodes to the given ones.
func withKnownAddresses(given map[string][]netip.Prefix, existing *snapshot.Objects) map[string][]netip.Prefix {
	if existing == nil {
		return given
	}
	all := merge.Addresses(existing)
	maps.Copy(all, given)
	return all
}

// printMerged is print for an existing cluster.
func (o *importOptions) printMerged(
	c *cobra.Command, existing, imported *snapshot.Objects, first []runtime.Object, entries []report.Entry,
) error {
	objects, more, err := merge.Into(existing, imported)
	if err != nil {
		return err
	}
	var all report.Builder
	for _, entry := range append(more, entries...) {
		all.Add(entry)
	}
	return o.print(c, append(first, objects...), new(all.Report()))
}

func (o *importOptions) printMergedCIB(c *cobra.Command, existing *snapshot.Objects, result *importer.Result) error {
	var secrets []runtime.Object
	for _, s := range result.Secrets {
		secrets = append(secrets, s)
	}
	var entries []report.Entry
	for _, e := range result.Report.Entries {
		entries = append(entries, report.Entry{
			Severity: report.Severity(e.Severity), Element: e.Element, ID: e.ID, Line: e.Line, What: e.What, Do: e.Do,
		})
	}
	return o.printMerged(c, existing, result.Snapshot(), secrets, entries)
}

// addressesOf looks a host up by its full name, and then by the name that its node would have.
func addressesOf(host string, known map[string][]netip.Prefix) []netip.Prefix {
	if known[host] != nil {
		return known[host]
	}
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	return known[short]
}
