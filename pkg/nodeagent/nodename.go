package nodeagent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/nodename"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// ResolveNode returns the name of this host's Node. opts.Node is either that name or a host name such as db1.example.com.
// A host that has joined before finds the name in its state directory and needs no API server. A new host waits until its
// Node exists or ctx ends.
func ResolveNode(ctx context.Context, opts *Options) (string, error) {
	names := nodename.Candidates(opts.Node)
	if len(names) == 0 {
		return "", fmt.Errorf("--node %q is neither a Node's name nor a host name that begins with one: use at most 63 of a-z, 0-9 and -", opts.Node)
	}
	if !strings.Contains(opts.Node, ".") {
		return names[0], nil
	}
	// Run reports a state directory that is unreadable or belongs to another node.
	if settings, err := (&state.Files{StateDir: opts.StateDir, RunDir: opts.RunDir}).LoadSettings(); err == nil && settings != nil {
		return names[max(0, slices.Index(names, settings.NodeName))], nil
	}
	api, err := apicache.New(apicache.Config{Log: opts.Log, Kubeconfig: opts.Kubeconfig, ServiceAccount: opts.ServiceAccount, Servers: opts.Servers})
	if err != nil {
		return "", err
	}
	defer api.Close()
	for logged := ""; ; {
		name, err := lookUpNode(ctx, api, opts)
		if err == nil {
			return name, nil
		}
		if err.Error() != logged {
			logged = err.Error()
			opts.Log.Info("Waiting for this host's Node", "host", opts.Node, "reason", logged)
		}
		if tick.Sleep(ctx, 2*time.Second) != nil {
			return "", ctx.Err()
		}
	}
}

func lookUpNode(ctx context.Context, api *apicache.Connection, opts *Options) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	var nodes v1alpha1.NodeList
	if err := api.Client().List(ctx, "", "", &nodes); err != nil {
		return "", fmt.Errorf("listing Nodes: %w", err)
	}
	return nodeOfHost(nodes.Items, opts)
}

// nodeOfHost picks the Node whose spec.hostName is opts.Node. An agent with a kubeconfig also accepts a Node without
// spec.hostName, because its certificate names the Node. A pod's token names only the host.
func nodeOfHost(nodes []v1alpha1.Node, opts *Options) (string, error) {
	names, hostNames := nodename.Candidates(opts.Node), []string{opts.Node}
	if opts.Kubeconfig != "" {
		hostNames = append(hostNames, "")
	}
	for _, hostName := range hostNames {
		for i := range nodes {
			if n := &nodes[i]; slices.Contains(names, n.Name) && strings.EqualFold(n.Spec.HostName, hostName) {
				return n.Name, nil
			}
		}
	}
	return "", fmt.Errorf("no Node named %s has spec.hostName %s: create one, or set the field", strings.Join(names, " or "), opts.Node)
}
