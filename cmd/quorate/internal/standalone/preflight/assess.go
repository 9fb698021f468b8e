package preflight

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// clusterName stands for the cluster that does not exist yet.
const clusterName = "planned"

// applicable are the checks of a cluster that need neither running agents nor groups.
var applicable = []string{
	"Redundancy", "Subnets", "Addresses", "DuplicateAddresses", "MTU", "Versions", "Kernels", "Clocks",
}

// assess runs all checks but the storage test.
func (l *leader) assess(ctx context.Context, networks []v1alpha1.ClusterNetwork) (*assessment.Report, error) {
	nodes, hostFindings, err := l.survey(ctx, networks)
	if err != nil {
		return nil, err
	}
	linkFindings, err := l.checkLinks(ctx, nodes)
	if err != nil {
		return nil, err
	}
	report := &assessment.Report{Cluster: clusterName}
	report.Add(slices.Concat(linkFindings, hostFindings, compare(networks, nodes))...)
	return report, nil
}

// survey returns the Nodes that the servers would become, and the findings of their own checks.
func (l *leader) survey(
	ctx context.Context, networks []v1alpha1.ClusterNetwork,
) (nodes []v1alpha1.Node, findings []assessment.Finding, err error) {
	for _, name := range l.names {
		asked := time.Now()
		answer, err := l.call(ctx, name, request{Survey: &surveyRequest{Networks: networks, Others: nodes}})
		if err != nil {
			return nil, nil, err
		}
		node := answer.Node
		if node == nil || node.Status.Agent == nil || node.Status.Agent.Host == nil {
			return nil, nil, fmt.Errorf("%s did not describe itself: install the same version on all servers", name)
		}
		offset := answer.Time.Sub(asked.Add(time.Since(asked) / 2))
		node.Status.Agent.Host.ClockOffset = &metav1.Duration{Duration: offset.Round(time.Second)}
		nodes = append(nodes, *node)
		findings = append(findings, answer.Findings...)
	}
	return nodes, findings, nil
}

// compare validates the cluster that the servers would form.
func compare(networks []v1alpha1.ClusterNetwork, nodes []v1alpha1.Node) []assessment.Finding {
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: clusterName}}
	cluster.Spec.Networks = networks
	objects := &snapshot.Objects{Name: clusterName, Cluster: cluster}
	for i := range nodes {
		objects.Nodes = append(objects.Nodes, &nodes[i])
	}
	report := assessment.Run(assessment.FactsOf(objects), assessment.Options{
		Manager:    version.Version,
		Categories: []v1alpha1.ValidationCategory{v1alpha1.ValidationNetworks, v1alpha1.ValidationSystem},
	})
	needsCluster := func(f assessment.Finding) bool { return !slices.Contains(applicable, f.Check) }
	return slices.DeleteFunc(report.Findings, needsCluster)
}

// checkLinks has each server probe each other one, on every network that they share.
func (l *leader) checkLinks(ctx context.Context, nodes []v1alpha1.Node) ([]assessment.Finding, error) {
	var findings []assessment.Finding
	for i := range nodes {
		name := nodes[i].Name
		var links []link
		for j := range nodes {
			shared := linksBetween(&nodes[i], &nodes[j])
			if i != j {
				links = append(links, shared...)
			}
			if i < j && len(shared) == 0 {
				message := fmt.Sprintf("%s and %s have no network in common: put them on one subnet", name, nodes[j].Name)
				findings = append(findings, linkFinding(v1alpha1.ValidationFail, message))
			}
		}
		answer, err := l.call(ctx, name, request{Links: links})
		if err != nil {
			return nil, err
		}
		for _, tested := range answer.Links {
			if blocked := tested.blocked(); blocked != "" {
				message := fmt.Sprintf("on network %s, %s does not reach %s (%s) on %s port %d: "+
					"check cables, switches and firewalls", tested.Network, name, tested.Peer, tested.To, blocked, l.Port)
				findings = append(findings, linkFinding(v1alpha1.ValidationFail, message))
			}
		}
	}
	if len(findings) == 0 {
		findings = append(findings, linkFinding(v1alpha1.ValidationPass, "all servers reach each other by TCP and UDP"))
	}
	return findings, nil
}

func linksBetween(from, to *v1alpha1.Node) []link {
	var links []link
	for _, own := range from.Spec.Addresses {
		for _, theirs := range to.Spec.Addresses {
			if own.Network == theirs.Network {
				links = append(links, link{Network: own.Network, Peer: to.Name, From: own.Address, To: theirs.Address})
			}
		}
	}
	return links
}

// blocked names the protocols that did not get through.
func (l link) blocked() string {
	var protocols []string
	if !l.TCP {
		protocols = append(protocols, "TCP")
	}
	if !l.UDP {
		protocols = append(protocols, "UDP")
	}
	return strings.Join(protocols, " and ")
}

func linkFinding(result v1alpha1.ValidationResult, message string) assessment.Finding {
	return assessment.Finding{Category: v1alpha1.ValidationNetworks, Check: "Links", Result: result, Message: message}
}
