package pacemaker

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/pkg/snapshot"
)

func importKeepalivedCommand(env *cli.Env) *cobra.Command {
	o := &importOptions{Source: load.Source{Env: env}}
	var ids map[string]string
	c := &cobra.Command{
		Use:   "keepalived [NODE=]FILE...",
		Short: "Convert the keepalived.conf of each host to manifests and report what has no equivalent",
		Long: `Reads one keepalived.conf for each host (- for standard input), matches their VRRP instances, and
prints manifests for the Cluster, QuorumConfig, Nodes, ResourceGroups and Resources. Settings that
have no equivalent or behave differently are reported on standard error, with their file, line and
a suggested action. The command needs no cluster and changes nothing.

NODE is the host's name. Without it, lb1.conf and lb1/keepalived.conf both belong to host lb1. The
directory of FILE stands in for /etc/keepalived in includes and scripts. Pass the hosts' own
addresses with --address.
--cluster sets the name of the Cluster, and -n the namespace of the groups and resources.` + scriptsHelp + existingHelp,
		Example: `  kubectl quorate import keepalived lb1/keepalived.conf lb2/keepalived.conf --offline > manifests.yaml
  kubectl quorate import keepalived lb1=a.conf lb2=b.conf --address lb1=10.20.0.11/24 --address lb2=10.20.0.12/24
  kubectl quorate import keepalived lb1=shared.conf lb2=shared.conf --config-id lb1=main,lb2=backup --report`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return o.importKeepalived(c, args, ids) },
	}
	o.addFlags(c)
	c.Flags().StringToStringVar(&ids, "config-id", nil, "keepalived's --config-id on a host, as NODE=ID, if it is not the host name")
	return c
}

func (o *importOptions) importKeepalived(c *cobra.Command, args []string, ids map[string]string) error {
	if err := o.output.Check(); err != nil {
		return err
	}
	if o.Namespace != "" && len(validation.IsDNS1123Label(o.Namespace)) > 0 {
		return fmt.Errorf("flag --namespace: %q is not a DNS label", o.Namespace)
	}
	addresses, err := nodeAddresses(o.addresses)
	if err != nil {
		return err
	}
	hosts, err := keepalivedHosts(args, addresses, ids)
	if err != nil {
		return err
	}
	files := &localFiles{stdin: c.InOrStdin()}
	for _, h := range hosts {
		content, err := files.Read(h.File, conf.MaxBytes)
		if err != nil {
			return fmt.Errorf("reading the configuration of host %s: %w", h.Name, err)
		}
		if err := wrongFormat(content, "keepalived"); err != nil {
			return fmt.Errorf("importing %s: %w", h.File, err)
		}
	}
	return o.run(c, func(existing *snapshot.Objects) (*conversion, error) {
		known := withKnownAddresses(addresses, existing)
		for i, h := range hosts {
			hosts[i].Addresses = addressesOf(h.Name, known)
			hosts[i].ReadScript = scriptsBeside(h.File)
		}
		r, err := keepalived.Import(files, hosts, keepalived.Options{
			ClusterName: o.Cluster, Namespace: o.Namespace, Offline: o.offline, Existing: existing != nil,
		})
		if err != nil {
			return nil, err
		}
		return &conversion{objects: &r.Objects, manifests: r.Manifests(), report: &r.Report, entries: r.Report.Entries}, nil
	})
}

func keepalivedHosts(args []string, addresses map[string][]netip.Prefix, ids map[string]string) ([]keepalived.Host, error) {
	var hosts []keepalived.Host
	for _, arg := range args {
		name, file, named := strings.Cut(arg, "=")
		if !named || strings.Contains(name, "/") {
			name, file = hostOfFile(arg), arg
		}
		if name == "" || file == "" {
			return nil, fmt.Errorf("cannot tell which host %q belongs to: write NODE=FILE, such as lb1=%s", arg, cmp.Or(file, "keepalived.conf"))
		}
		for _, p := range addresses[name] {
			if !p.Addr().IsGlobalUnicast() || p.Bits() == 0 {
				return nil, fmt.Errorf("flag --address: %s is not a global unicast address with its prefix length", p)
			}
		}
		hosts = append(hosts, keepalived.Host{Name: name, File: filepath.ToSlash(file), ConfigID: ids[name], Addresses: addresses[name]})
	}
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(addresses)), slices.Sorted(maps.Keys(ids))) {
		if !slices.ContainsFunc(hosts, func(h keepalived.Host) bool { return h.Name == name }) {
			return nil, fmt.Errorf("flag --address or --config-id: no file is given for host %q", name)
		}
	}
	return hosts, nil
}

// hostOfFile takes a host name from the last part of a path that is not keepalived's own. It returns "" if there is none.
func hostOfFile(file string) string {
	for _, part := range slices.Backward(strings.Split(filepath.ToSlash(filepath.Clean(file)), "/")) {
		if part = strings.TrimSuffix(part, ".conf"); part != "keepalived" && part != "etc" {
			return strings.Trim(strings.TrimPrefix(strings.TrimPrefix(part, "keepalived.conf"), "keepalived"), ".-_")
		}
	}
	return ""
}
