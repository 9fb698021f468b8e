package pacemaker

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/internal/importer/merge"
	"github.com/quorate/quorate/internal/importer/report"
	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/snapshot"
)

const existingHelp = `

With --existing or -f, the manifests add the workloads to a cluster whose nodes are those hosts.
On a host of a standalone cluster, that is the default if the import names one of its nodes.`

// ownClusterTimeout bounds the search for a cluster that the user has not asked for.
const ownClusterTimeout = 10 * time.Second

// conversion is the result of either importer.
type conversion struct {
	objects *snapshot.Objects
	// manifests and report describe a new cluster.
	manifests []runtime.Object
	report    importReport
	// secrets and entries are their parts that an existing cluster needs besides the objects.
	secrets []runtime.Object
	entries []report.Entry
}

// converter runs an importer. existing is nil for a new cluster.
type converter func(existing *snapshot.Objects) (*conversion, error)

// run prints the import for a new cluster or an existing one.
func (o *importOptions) run(c *cobra.Command, convert converter) error {
	unset := !c.Flags().Changed("existing")
	if o.existing || unset && !o.Live() {
		existing, err := o.Read(c)
		if err != nil {
			return err
		}
		if existing.Cluster == nil {
			return fmt.Errorf("there is no Cluster %q: to import a new one, add --existing=false", existing.Name)
		}
		return o.printMerged(c, existing, convert)
	}
	fresh, err := convert(nil)
	if err != nil {
		return err
	}
	if unset && o.OnOwnHost() {
		if own := o.ownCluster(c); own != nil && merge.Overlaps(own, fresh.objects) {
			// A report is of use even if the workloads cannot be added, for example because they exist already.
			if err := o.printMerged(c, own, convert); err == nil || !o.report {
				return err
			}
		}
	}
	return o.print(c, fresh.manifests, fresh.report)
}

// ownCluster returns this host's cluster. It returns nil if --cluster names another one, or if the API is down.
func (o *importOptions) ownCluster(c *cobra.Command) *snapshot.Objects {
	ctx, cancel := context.WithTimeout(c.Context(), ownClusterTimeout)
	defer cancel()
	o.IgnoreOutage() // a Cluster that is built on the host's copy could undo later edits
	own, err := o.ReadLive(ctx)
	if err != nil {
		c.PrintErrf("Warning: describing a new cluster, because no existing one could be read: %v\n", err)
		return nil
	}
	if own.Cluster == nil {
		return nil
	}
	return own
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
func (o *importOptions) printMerged(c *cobra.Command, existing *snapshot.Objects, convert converter) error {
	o.Cluster = existing.Name
	imported, err := convert(existing)
	if err != nil {
		return err
	}
	objects, more, err := merge.Into(existing, imported.objects)
	if err != nil {
		return err
	}
	var all report.Builder
	for _, entry := range append(more, imported.entries...) {
		all.Add(entry)
	}
	return o.print(c, append(imported.secrets, objects...), new(all.Report()))
}

func convertedCIB(result *importer.Result) *conversion {
	c := &conversion{objects: result.Snapshot(), manifests: result.Objects(), report: &result.Report}
	for _, s := range result.Secrets {
		c.secrets = append(c.secrets, s)
	}
	for _, e := range result.Report.Entries {
		c.entries = append(c.entries, report.Entry{
			Severity: report.Severity(e.Severity), Element: e.Element, ID: e.ID, Line: e.Line, What: e.What, Do: e.Do,
		})
	}
	return c
}

// addressesOf looks a host up by its full name, and then by the name that its node would have.
func addressesOf(host string, known map[string][]netip.Prefix) []netip.Prefix {
	if known[host] != nil {
		return known[host]
	}
	short, _, _ := strings.Cut(strings.ToLower(host), ".")
	return known[short]
}
