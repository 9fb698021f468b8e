package blueprint

import (
	"cmp"
	"math"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fencedriver"
	"github.com/quorate/quorate/internal/manual"
)

const fencingKind = "fencing"

func fencingWizard() *Wizard {
	node := nameField("The node whose power the device switches.", "node-a")
	node.Label, node.discover = "Node", nodeChoices
	return &Wizard{
		Kind: fencingKind, Title: "Power fencing", build: buildFencing,
		Summary: "A device through which the other nodes can switch a lost host off.",
		Examples: []string{
			"node-a --driver fence_ipmilan --parameter ip=10.77.3.111 --parameter lanplus=1 --secret bmc-login",
			"node-a --level 2 --driver fence_apc_snmp --parameter ip=10.77.3.200 --parameter plug=4 --dry-run -o yaml",
		},
		Sections: []Section{{Title: "Device", Fields: []Field{node, {
			Name: "driver", Label: "Driver", Example: "fence_ipmilan", required: always, Hint: "The ClusterLabs fence agent for the device.",
			paths: []string{"spec.fencing[].driver"},
			discover: func(*Form) []Choice {
				return []Choice{{"fence_ipmilan", "A BMC with IPMI"}, {"fence_redfish", "A BMC with Redfish"}, {"fence_apc_snmp", "An APC power distribution unit"}}
			},
		}, {
			Name: "parameter", Label: "Parameters", Type: Lines, Example: "ip=192.168.8.11", paths: []string{"spec.fencing[].parameters"},
			Hint: "A parameter of the driver, as NAME=VALUE.",
		}, {
			Name: "secret", Label: "Credentials Secret", Example: "bmc-login", paths: []string{"spec.fencing[].secretRef"},
			Hint: "The Secret in " + v1alpha1.SystemNamespace + " with further parameters, such as username and password.",
		}, {
			Name: "level", Label: "Level", fallback: fixed("1"), paths: []string{"spec.fencing[].level"},
			Hint: "The order in which the node's devices are tried, lowest first.",
		}, {
			Name: "replace", Label: "Replace the level", Type: Switch, Hint: "Replaces the devices that the node already has at this level.",
		}}}},
	}
}

func buildFencing(d *draft) {
	level := d.fencingLevel()
	existing := d.objects.Node(d.get(NameField))
	if existing == nil {
		d.checkChoice(NameField, d.get(NameField), choiceValues(nodeChoices(d.Form)))
		return
	}
	n := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: existing.Name, Labels: existing.Labels}, Spec: *existing.Spec.DeepCopy()}
	n.Spec.Fencing = slices.DeleteFunc(n.Spec.Fencing, func(old v1alpha1.FencingLevel) bool { return old.Level == level.Level })
	if len(n.Spec.Fencing) < len(existing.Spec.Fencing) && !d.on("replace") {
		d.fail("level", "%s already has level %d: choose another level, or the option replace", n.Name, level.Level)
	}
	n.Spec.Fencing = append(n.Spec.Fencing, level)
	slices.SortFunc(n.Spec.Fencing, func(a, b v1alpha1.FencingLevel) int { return cmp.Compare(a.Level, b.Level) })
	d.add("Node", n)
	d.prepare("Make sure that the device cuts all power of " + n.Name + ". If it switches another host, a failover can corrupt data.")
	d.Usage = Instruction{Text: "A node that cannot use the device reports FencingNotUsable:", Commands: []string{manual.Commands("kubectl quorate status")}}
}

func (d *draft) fencingLevel() v1alpha1.FencingLevel {
	level := v1alpha1.FencingLevel{Level: d.number("level", d.get("level"), 1, math.MaxInt8), Driver: d.get("driver")}
	if err := fencedriver.Check(level.Driver); err != nil {
		d.fail("driver", "%v", err)
	}
	for _, p := range d.parameters() {
		switch name := strings.ReplaceAll(p.Name, "-", "_"); {
		case name == fencedriver.FabricParameter:
			d.fail("parameter", "%s cuts off the network, not power: remove it", p.Name)
		case strings.HasSuffix(name, "password") || strings.HasSuffix(name, "passwd"):
			d.fail("parameter", "every viewer of the cluster could read this password: put it in the Secret")
		default:
			level.Parameters = append(level.Parameters, p)
		}
	}
	d.prepare("Install the fence agents on the other hosts.", "apt install fence-agents")
	if name := d.secretName("secret", d.get("secret")); name != "" {
		level.SecretRef = &v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: name}
		d.needSecret("Create the Secret "+name+" unless it exists, and let the agents read it. The file login.env has the lines username=NAME and password=PASSWORD.",
			v1alpha1.SystemNamespace, name, "--from-env-file=login.env", "get")
	}
	return level
}
