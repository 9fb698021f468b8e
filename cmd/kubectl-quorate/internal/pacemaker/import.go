package pacemaker

import (
	"cmp"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
)

// importOptions are the flags of `import pacemaker`.
type importOptions struct {
	*cli.Env
	output    cli.Output
	corosync  string
	addresses []string
	report    bool
	offline   bool
}

func importCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "import", GroupID: cli.GroupChange, Short: "Convert another cluster manager's configuration to manifests", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	o := &importOptions{Env: env}
	p := &cobra.Command{
		Use:   "pacemaker CIB",
		Short: "Convert a Pacemaker CIB to manifests and report what has no equivalent",
		Long: `Reads a CIB, as printed by "cibadmin --query" (- for standard input), and prints manifests for the
Cluster, QuorumConfig, Nodes, ResourceGroups and Resources. Settings that have no equivalent or
behave differently are reported on standard error, with their XML id, line and a suggested action.
The command needs no cluster and changes nothing.

A CIB contains no node addresses, so pass --corosync or --address too. --cluster sets the name of
the Cluster, and -n the namespace of the groups and resources.`,
		Example: `  cibadmin --query > cib.xml
  kubectl quorate import pacemaker cib.xml --corosync /etc/corosync/corosync.conf > manifests.yaml
  kubectl quorate import pacemaker cib.xml --report
  kubectl quorate import pacemaker cib.xml --address alpha=10.20.0.11/24 --address beta=10.20.0.12/24 -n shop -o json`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return o.run(c, args[0]) },
	}
	f := p.Flags()
	o.output.AddFlag(p, importer.Formats...)
	f.BoolVar(&o.report, "report", false, "print only the report, to standard output (a table, or JSON with -o json)")
	f.BoolVar(&o.offline, "offline", false, "import every group with desiredState Offline, to migrate beside the running cluster")
	f.StringVar(&o.corosync, "corosync", "", "path of the cluster's corosync.conf")
	f.StringArrayVar(&o.addresses, "address", nil, "address of a node, as NODE=ADDRESS/LENGTH (repeatable)")
	c.AddCommand(p)
	return c
}

func (o *importOptions) run(c *cobra.Command, file string) error {
	if err := o.output.Check(); err != nil {
		return err
	}
	options := importer.Options{ClusterName: o.Cluster, Namespace: cmp.Or(o.Namespace, metav1.NamespaceDefault), CorosyncName: o.corosync, Offline: o.offline}
	var err error
	if options.Addresses, err = nodeAddresses(o.addresses); err != nil {
		return err
	}
	if o.corosync != "" {
		if options.Corosync, err = os.ReadFile(o.corosync); err != nil {
			return fmt.Errorf("reading corosync's configuration: %w", err)
		}
	}
	cib, err := readFileOrInput(c.InOrStdin(), file)
	if err != nil {
		return fmt.Errorf("reading the CIB: %w", err)
	}
	result, err := importer.Import(cib, options)
	if err != nil {
		return fmt.Errorf("importing %s: %w", file, err)
	}
	switch {
	case o.report && o.output.Format == importer.JSON:
		return result.Report.WriteJSON(c.OutOrStdout())
	case o.report:
		return result.Report.Write(c.OutOrStdout())
	}
	if err := result.Write(c.OutOrStdout(), o.output.Format); err != nil {
		return err
	}
	return result.Report.Write(c.ErrOrStderr())
}

func readFileOrInput(in io.Reader, file string) ([]byte, error) {
	if file == "-" {
		return io.ReadAll(in)
	}
	return os.ReadFile(file)
}

// nodeAddresses reads NODE=ADDRESS/LENGTH.
func nodeAddresses(list []string) (map[string][]netip.Prefix, error) {
	addresses := map[string][]netip.Prefix{}
	for _, text := range list {
		node, value, ok := strings.Cut(text, "=")
		prefix, err := netip.ParsePrefix(value)
		if !ok || node == "" || err != nil {
			return nil, fmt.Errorf("flag --address: %q is not NODE=ADDRESS/LENGTH, such as alpha=10.20.0.11/24", text)
		}
		addresses[node] = append(addresses[node], prefix)
	}
	return addresses, nil
}
