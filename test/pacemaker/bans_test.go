package pacemaker

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	importer "github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/snapshot"
)

// TestNoBannedNodeIsAllowed has crm_simulate place each CIB with one cluster node online at a time. If Pacemaker does not start a
// primitive on that node, the manifests must not let it run there either.
func TestNoBannedNodeIsAllowed(t *testing.T) {
	if *corpus == "" && os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("runs crm_simulate about 90 times: set QUORATE_TEST_FULL=1")
	}
	allowed, banned := 0, 0
	for _, path := range samples(t) {
		configuration := readConfiguration(t, path)
		result := mustImport(t, path, configuration)
		keepHardRules(t, configuration)
		for _, node := range configuration.find("node") {
			if node.get("type") == "remote" || node.get("type") == "ping" {
				continue
			}
			started, err := startedAlone(t, configuration, node)
			if err != nil {
				t.Errorf("%s: %v", path, err)
				break
			}
			for id, origin := range result.Origins {
				switch r, ok := origin.(*v1alpha1.Resource); {
				case !ok:
				case started[id]:
					allowed++
				case mayRun(result, r, node.get("uname")):
					t.Errorf("%s: Pacemaker does not start %s on %s, and the manifests allow it", path, id, node.get("uname"))
				default:
					banned++
				}
			}
		}
	}
	t.Logf("pairs of a primitive and a node: Pacemaker starts %d, and both refuse %d", allowed, banned)
	if allowed == 0 || banned == 0 {
		t.Error("the comparison needs both allowed and banned nodes")
	}
}

// keepHardRules removes what would keep a resource from starting on a node only because the other nodes are offline, because the
// CIB's status is gone, or because a guest or remote node takes it.
func keepHardRules(t *testing.T, configuration *tree) {
	t.Helper()
	configuration.walk(func(e *tree) {
		e.Children = slices.DeleteFunc(e.Children, func(c *tree) bool {
			negative := func(e *tree) bool { return strings.HasPrefix(e.get("score"), "-") }
			return c.name() == "rsc_order" || c.name() == "rsc_ticket" || c.name() == "utilization" ||
				c.name() == "rsc_colocation" && (negative(c) || slices.ContainsFunc(c.Children, negative)) ||
				c.name() == "nvpair" && slices.Contains([]string{"stonith-enabled", "no-quorum-policy", "remote-node"}, c.get("name"))
		})
		// Without a status, no instance has a promotion score.
		e.Attrs = slices.DeleteFunc(e.Attrs, func(a xml.Attr) bool {
			return a.Name.Local == "with-rsc-role" || a.Name.Local == "role" && e.name() == "resource_set" && a.Value != "Started"
		})
	})
	add := func(section, text string) {
		e := configuration.find(section)[0]
		e.Children = append(e.Children, parseTree(t, text))
	}
	add("crm_config", `<cluster_property_set id="alone"><nvpair id="alone-1" name="stonith-enabled" value="false"/>`+
		`<nvpair id="alone-2" name="no-quorum-policy" value="ignore"/></cluster_property_set>`)
	add("constraints", `<rsc_location id="alone-3" rsc-pattern=".*"><rule id="alone-4" score="-INFINITY">`+
		`<expression id="alone-5" attribute="#kind" operation="eq" value="remote"/></rule></rsc_location>`)
}

// startedAlone returns the primitives that Pacemaker starts on a node while no other cluster node is online.
func startedAlone(t *testing.T, configuration, node *tree) (map[string]bool, error) {
	t.Helper()
	var connected strings.Builder // what the ping agents report on a healthy node
	for i, p := range configuration.find("primitive") {
		if !strings.HasPrefix(p.get("type"), "ping") {
			continue
		}
		name := "pingd"
		for _, pair := range p.find("nvpair") {
			if pair.get("name") == "name" {
				name = pair.get("value")
			}
		}
		fmt.Fprintf(&connected, `<nvpair id="connected-%d" name=%q value="100000"/>`, i, name)
	}
	cib := fmt.Appendf(nil, `<cib validate-with="none" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1">%s<status>`+
		`<node_state id=%q uname=%q in_ccm="true" crmd="online" join="member" expected="member">`+
		`<transient_attributes id="transient"><instance_attributes id="connected">%s</instance_attributes></transient_attributes></node_state></status></cib>`,
		configuration.bytes(t), node.get("id"), node.get("uname"), &connected)
	file := filepath.Join(t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, cib, 0o600); err != nil {
		return nil, err
	}
	out, _, err := Ask(t.Context(), file)
	if err != nil {
		return nil, err
	}
	var a answer
	if err := xml.Unmarshal(out, &a); err != nil {
		return nil, err
	}
	started := map[string]bool{}
	for _, action := range a.Actions {
		if id, _, _ := strings.Cut(action.Resource, ":"); cmp.Or(action.Node, action.Dest) == node.get("uname") && action.Action != "stop" {
			started[id], started[action.Resource] = true, true
		}
	}
	return started, nil
}

// mayRun reports whether Quorate may start a resource on a host.
func mayRun(result *importer.Result, r *v1alpha1.Resource, host string) bool {
	n := result.Nodes[slices.IndexFunc(result.Nodes, func(n *v1alpha1.Node) bool { return n.Name == host || n.Spec.HostName == host })]
	if result.Cluster.Spec.Maintenance || n.Spec.Maintenance || n.Spec.Availability == v1alpha1.AvailabilityDrained {
		return false
	}
	var groupMayRun func(name string, leader bool) bool
	groupMayRun = func(name string, leader bool) bool {
		g := result.Groups[slices.IndexFunc(result.Groups, func(g *v1alpha1.ResourceGroup) bool { return g.Name == name })]
		members := slices.DeleteFunc(slices.Clone(result.Resources), func(r *v1alpha1.Resource) bool { return r.Spec.GroupName != name })
		owners := snapshot.AllowedOwners(g, members, result.Nodes)
		return g.Spec.DesiredState != v1alpha1.DesiredOffline && !g.Spec.Maintenance && (owners == nil || slices.Contains(owners, n.Name)) &&
			!slices.ContainsFunc(g.Spec.Affinity, func(a v1alpha1.GroupAffinity) bool {
				return a.Policy == v1alpha1.AffinityRequired && (!leader || a.With == "") && !groupMayRun(a.Group, true)
			})
	}
	return r.Spec.DesiredState != v1alpha1.DesiredOffline && groupMayRun(r.Spec.GroupName, false)
}
