package agents

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
	ocftype "github.com/quorate/quorate/pkg/resourcetype/ocf"
)

// ocfType is shared, so that it asks each agent for its meta-data once.
var ocfType = ocftype.New()

// usesPacemaker matches a line of an agent, other than a comment, that calls one of Pacemaker's tools or offers promotion.
var usesPacemaker = regexp.MustCompile(`(?m)^[^#\n]*(crm_(attribute|master|mon|node|resource)|attrd_updater|cibadmin|name="promote")`)

// optionalPacemaker are the agents that use Pacemaker only for replication, live migration, utilization or clean-up.
var optionalPacemaker = []string{"SAPDatabase", "SAPInstance", "VirtualDomain", "Xen", "db2", "mysql", "pgsql", "redis"}

// partOfPacemaker are the agents that need Pacemaker's or Corosync's daemons without calling those tools.
var partOfPacemaker = []string{"o2cb", "remote"}

func problemsOf(t *testing.T, spec *v1alpha1.OCF) []resourcetype.Problem {
	t.Helper()
	var resource v1alpha1.ResourceSpec
	resource.OCF = spec
	raw, err := json.Marshal(resource)
	if err != nil {
		t.Fatal(err)
	}
	return ocfType.Check(t.Context(), raw)
}

func TestOCFAgents(t *testing.T) {
	need.Test(t, need.OCFAgents)
	t.Parallel()
	all, err := ocf.List(ocf.DefaultRoot)
	if err != nil || len(all) < 100 {
		t.Fatalf("%d OCF agents are installed, %v: run make setup", len(all), err)
	}
	for _, a := range all {
		if !full() && !slices.Contains([]string{"ethmonitor", "galera", "jboss", "pgsql", "pgsqlms"}, a.Name) {
			continue
		}
		t.Run(a.String(), func(t *testing.T) {
			t.Parallel()
			script, err := os.ReadFile(a.Path())
			if err != nil {
				t.Fatal(err)
			}
			if meta, err := a.Metadata(t.Context()); err == nil && meta.Promotable() && a.Name != "galera" {
				acceptsItsParameters(t, a, &v1alpha1.OCFPromotable{Failover: v1alpha1.OCFFailoverManual})
				if !slices.Contains(optionalPacemaker, a.Name) {
					found := problemsOf(t, &v1alpha1.OCF{Provider: a.Provider, Agent: a.Name})
					if len(found) != 1 || found[0].Reason != "AgentUnusable" || !strings.Contains(found[0].Message, "set spec.ocf.promotable") {
						t.Errorf("it works only as a clone, but the problems are %+v", found)
					}
					return
				}
			}
			if usesPacemaker.Match(script) && !slices.Contains(optionalPacemaker, a.Name) || slices.Contains(partOfPacemaker, a.Name) {
				found := problemsOf(t, &v1alpha1.OCF{Provider: a.Provider, Agent: a.Name})
				if len(found) != 1 || found[0].Reason != "AgentUnusable" || !strings.Contains(found[0].Message, "needs Pacemaker") {
					t.Errorf("it uses Pacemaker, but the problems are %+v", found)
				}
				return
			}
			acceptsItsParameters(t, a, nil)
		})
	}
}

func acceptsItsParameters(t *testing.T, a ocf.Agent, promotable *v1alpha1.OCFPromotable) {
	t.Helper()
	meta, err := a.Metadata(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var required, defaults []v1alpha1.NameValue
	var secret []v1alpha1.SecretParameter
	for _, p := range meta.Parameters {
		defaults = append(defaults, v1alpha1.NameValue{Name: p.Name, Value: p.Default})
		if p.Required && p.Default == "" {
			required, secret = append(required, v1alpha1.NameValue{Name: p.Name, Value: "1"}), append(secret, v1alpha1.SecretParameter{Name: p.Name})
		}
	}
	for what, spec := range map[string]v1alpha1.OCF{
		"the required parameters": {Parameters: required}, "all defaults": {Parameters: defaults}, "Secrets": {SecretParameters: secret},
	} {
		spec.Provider, spec.Agent, spec.Promotable = a.Provider, a.Name, promotable
		if found := problemsOf(t, &spec); len(found) > 0 {
			t.Errorf("with %s: %+v", what, found)
		}
	}
	if found := problemsOf(t, &v1alpha1.OCF{Provider: a.Provider, Agent: a.Name, Promotable: promotable}); len(found) != len(required) {
		t.Errorf("without the required parameters %v: %+v", required, found)
	}
}
