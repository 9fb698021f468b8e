package agents

import (
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/pkg/importer/pacemaker"
	"github.com/quorate/quorate/pkg/powerfence"
)

// refusedDrivers has a part of the reason for each fence agent that must be refused. All others must be accepted.
var refusedDrivers = map[string]string{
	"fence_brocade": "not power", "fence_cisco_mds": "not power", "fence_compute": "not power", "fence_ifmib": "not power",
	"fence_mpath": "not power", "fence_sanbox2": "not power", "fence_scsi": "not power",
	"fence_heuristics_ping": "no action status", "fence_kdump": "no action status", "fence_ovh": "no action status",
	"fence_rcd_serial": "no action off", "fence_ack_manual": "interactive", "fence_crosslink": "ping",
	"fence_evacuate": "does not switch power", "fence_sbd": "whether or not the host has read it",
	"fence_legacy": "Pacemaker", "fence_watchdog": "Pacemaker",
}

// fencer is shared, so that it asks each agent for its metadata once.
var fencer = powerfence.New()

func full() bool { return os.Getenv("QUORATE_TEST_FULL") != "" }

// parameter is read from a fence agent's metadata independently of the product's parser.
type parameter struct {
	Name       string `xml:"name,attr"`
	Required   bool   `xml:"required,attr"`
	Deprecated bool   `xml:"deprecated,attr"`
	Obsoletes  string `xml:"obsoletes,attr"`
	Content    struct {
		Default string `xml:"default,attr"`
	} `xml:"content"`
}

// requiredOf returns the parameters that a user must give a driver, without their deprecated twins.
func requiredOf(t *testing.T, driver string) []parameter {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), filepath.Join("/usr/sbin", driver))
	cmd.Stdin = strings.NewReader("action=metadata\n")
	out, err := cmd.Output()
	var meta struct {
		Parameters []parameter `xml:"parameters>parameter"`
	}
	if err == nil {
		err = xml.Unmarshal(out, &meta)
	}
	if err != nil {
		t.Fatalf("the metadata of %s: %v", driver, err)
	}
	return slices.DeleteFunc(meta.Parameters, func(p parameter) bool {
		return !p.Required || p.Deprecated || p.Name == "action" || p.Content.Default != ""
	})
}

func oldName(p parameter) string {
	if p.Obsoletes != "" {
		return p.Obsoletes
	}
	return p.Name
}

func check(t *testing.T, driver string, names ...string) error {
	l := powerfence.Level{Driver: driver}
	for _, name := range slices.Compact(names) {
		l.Parameters = append(l.Parameters, powerfence.Parameter{Name: name, Value: "1"})
	}
	return fencer.Check(t.Context(), &l)
}

func TestFenceAgents(t *testing.T) {
	need.Test(t, need.FenceAgents)
	t.Parallel()
	drivers := []string{"fence_apc_snmp", "fence_sbd"}
	if full() {
		var err error
		if drivers, err = filepath.Glob("/usr/sbin/fence_*"); err != nil || len(drivers) < 80 {
			t.Fatalf("%d fence agents are installed, %v: run make setup", len(drivers), err)
		}
	}
	for _, path := range drivers {
		driver := filepath.Base(path)
		t.Run(driver, func(t *testing.T) {
			t.Parallel()
			if want, refused := refusedDrivers[driver]; refused {
				if err := check(t, driver); err == nil || !strings.Contains(err.Error(), want) {
					t.Errorf("%v, want a refusal with %q", err, want)
				}
				if r := importDevice(t, driver, nil); len(r.Nodes[0].Spec.Fencing) > 0 {
					t.Errorf("the importer uses it: %+v", r.Nodes[0].Spec.Fencing)
				}
				return
			}
			required := requiredOf(t, driver)
			acceptsEveryName(t, driver, required)
			r := importDevice(t, driver, required)
			if len(r.Nodes[0].Spec.Fencing) != 1 {
				t.Errorf("the importer leaves it out: %+v", r.Report)
			}
			checkImport(t, r)
		})
	}
}

func acceptsEveryName(t *testing.T, driver string, required []parameter) {
	t.Helper()
	var current, old, dashed, both []string
	for _, p := range required {
		current, old, dashed = append(current, p.Name), append(old, oldName(p)), append(dashed, strings.ReplaceAll(p.Name, "_", "-"))
		both = append(both, p.Name, oldName(p))
	}
	for _, names := range [][]string{current, old, dashed, both} {
		if err := check(t, driver, names...); err != nil {
			t.Errorf("with %v: %v", names, err)
		}
	}
	for i, name := range current {
		err := check(t, driver, slices.Delete(slices.Clone(current), i, i+1)...)
		if err == nil || !strings.HasSuffix(err.Error(), "requires parameter "+name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
}

// importDevice imports a cluster with one fence device, whose parameters have their old names.
func importDevice(t *testing.T, driver string, required []parameter) *pacemaker.Result {
	t.Helper()
	pairs := `<nvpair id="hosts" name="pcmk_host_list" value="a"/>`
	for _, p := range required {
		if p.Name == "plug" {
			pairs += `<nvpair id="map" name="pcmk_host_map" value="a:1"/>`
		} else {
			pairs += fmt.Sprintf(`<nvpair id="%s" name="%s" value="1"/>`, p.Name, oldName(p))
		}
	}
	r, err := pacemaker.Import(fmt.Appendf(nil, `<cib><configuration><nodes><node id="1" uname="a"/></nodes><resources>
<primitive id="f" class="stonith" type="%s"><instance_attributes id="i">%s</instance_attributes></primitive>
</resources></configuration></cib>`, driver, pairs), pacemaker.Options{ClusterName: "c"})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRefusedFenceParameters(t *testing.T) {
	need.Test(t, need.FenceAgents)
	t.Parallel()
	type parameters = []powerfence.Parameter
	for want, l := range map[string]powerfence.Level{
		"two names with different values": {
			Driver: "fence_apc_snmp", Parameters: parameters{{Name: "ip", Value: "x"}, {Name: "plug", Value: "1"}, {Name: "port", Value: "2"}},
		},
		"verbose-level is not allowed": {Driver: "fence_apc_snmp", Parameters: parameters{{Name: "verbose-level", Value: "1"}}},
		"cuts off the network":         {Driver: "fence_azure_arm", Parameters: parameters{{Name: "plug", Value: "1"}, {Name: "network-fencing", Value: "1"}}},
		"same driver and parameters": {Devices: []powerfence.Device{
			{Driver: "fence_apc_snmp", Parameters: parameters{{Name: "ip", Value: "x"}, {Name: "plug", Value: "1"}}},
			{Driver: "fence_apc_snmp", Parameters: parameters{{Name: "port", Value: "1"}, {Name: "ipaddr", Value: "x"}}},
		}},
	} {
		if err := fencer.Check(t.Context(), &l); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
