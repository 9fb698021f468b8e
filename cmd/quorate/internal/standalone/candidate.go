package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/preflight"
	"github.com/quorate/quorate/internal/printable"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/version"
)

// Candidate is a host that is in no cluster yet, and takes part in `quorate preflight`.
type Candidate struct {
	*preflight.Server
	own []hostAddress
}

// NewCandidate runs the host checks of init and join. device may be empty.
func NewCandidate(ctx context.Context, out io.Writer, nodeFlag, device string) (*Candidate, error) {
	name, nameErr := nodeName(nodeFlag)
	own, err := hostAddresses()
	if err := errors.Join(err, nameErr); err != nil {
		return nil, err
	}
	if err := storagetest.CheckDevice(device); device != "" && err != nil {
		return nil, fmt.Errorf("--storage: %w", err)
	}
	// On a member, a blank disk may belong to a Resource or a witness, which only the cluster knows.
	if _, err := (&member{Node: name}).resumes(); err != nil {
		return nil, fmt.Errorf("preflight is for hosts outside a cluster, and `quorate validate` for members: %w", err)
	}
	c := &Candidate{own: own}
	c.Server = &preflight.Server{
		Name: name, Port: heartbeatPort, Device: device, Findings: hostFindings(ctx, name),
		Describe: c.describe, Open: probe.Open, Progress: out,
	}
	return c, nil
}

// Validate leads the validation of count servers. address is the --address of a later init, or empty.
func (c *Candidate) Validate(ctx context.Context, count int, address string) (*assessment.Report, error) {
	if address == "" {
		first := slices.IndexFunc(c.own, func(a hostAddress) bool {
			matches := func(prefix string) bool { return strings.HasPrefix(a.link.Name, prefix) }
			return !slices.ContainsFunc(hostLocalLinks, matches)
		})
		if first < 0 {
			return nil, errors.New("this host has no address on a connected interface: configure its network")
		}
		return c.Lead(ctx, count, detectNetworks(c.own[first], c.own))
	}
	vip, err := parseAddress(address, c.own)
	if err != nil {
		return nil, err
	}
	c.Findings = append(c.Findings, findingOf(v1alpha1.ValidationNetworks, "APIAddress", checkAddressFree(ctx, vip)))
	return c.Lead(ctx, count, detectNetworks(vip, c.own))
}

func hostFindings(ctx context.Context, name string) []assessment.Finding {
	check := "Host " + name
	err := checkHost(ctx)
	if !errors.Is(err, fs.ErrNotExist) {
		return []assessment.Finding{findingOf(v1alpha1.ValidationSystem, check, errors.Join(err, checkSpace()))}
	}
	return []assessment.Finding{{
		Category: v1alpha1.ValidationSystem, Check: check, Result: v1alpha1.ValidationWarning,
		Message: "the package quorate is not installed, so the checks of init and join did not run; Helm does not need it",
	}}
}

func findingOf(category v1alpha1.ValidationCategory, check string, err error) assessment.Finding {
	finding := assessment.Finding{Category: category, Check: check, Result: v1alpha1.ValidationPass}
	if err != nil {
		finding.Result = v1alpha1.ValidationFail
		finding.Message = printable.Line(err.Error())
	}
	return finding
}

// describe returns the Node that init or join would create.
func (c *Candidate) describe(networks []v1alpha1.ClusterNetwork, others []v1alpha1.Node) *v1alpha1.Node {
	var system unix.Utsname
	_ = unix.Uname(&system) // it fails only for an invalid pointer
	agent := &v1alpha1.AgentStatus{
		Version: version.Version, Host: &v1alpha1.AgentHost{Kernel: unix.ByteSliceToString(system.Release[:])},
	}
	node := newNode("", c.Name, networks, c.own, others)
	for _, address := range node.Spec.Addresses {
		for _, a := range c.own {
			if a.prefix.Addr().String() == address.Address {
				agent.Interfaces = append(agent.Interfaces, v1alpha1.AgentInterface{
					Network: address.Network, Name: a.link.Name, State: v1alpha1.LinkUp, MTU: int32(a.link.MTU),
				})
			}
		}
	}
	node.Status.Agent = agent
	return node
}
