package actions

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/api/v1alpha1"
)

// syntax is how a property is typed into the form.
type syntax int

const (
	word syntax = iota
	prose
	number
	boolean
	// names is a list, separated by commas or spaces.
	names
)

// property is a field of the spec that has its own control in the editor.
type property struct {
	// Path is below spec, and is the name of the control.
	Path, Label, Hint string
	syntax            syntax
	Options           []option
}

type option struct{ Value, Label string }

// Prose reports whether the value may have several lines.
func (p *property) Prose() bool { return p.syntax == prose }

func oneOf[T ~string](values ...T) []option {
	options := make([]option, len(values))
	for i, v := range values {
		options[i] = option{string(v), string(v)}
	}
	return options
}

var (
	description = property{Path: "description", Label: "Description", syntax: prose}
	yesOrNo     = []option{{"true", "Yes"}, {"false", "No"}}

	properties = map[string][]property{
		"Cluster": {
			description,
			{Path: "antiAffinity", Label: "Anti-affinity", Options: oneOf(v1alpha1.AntiAffinityPreferred, v1alpha1.AntiAffinityRequired),
				Hint: "Required never puts two groups of one class on a node."},
			{Path: "preemption", Label: "Preemption", Options: oneOf(v1alpha1.PreemptionNever, v1alpha1.PreemptionLowerPriority),
				Hint: "Whether a group may displace others when capacity is short."},
			{Path: "autonomy", Label: "Autonomy", Options: oneOf(v1alpha1.AutonomyDisabled, v1alpha1.AutonomyEnabled),
				Hint: "Enabled lets the hosts fail groups over without the API server."},
		},
		"QuorumConfig": {
			description,
			{Path: "mode", Label: "Mode", Hint: "Set the witness in the YAML below.", Options: oneOf(v1alpha1.QuorumNodeMajority, v1alpha1.QuorumNodeAndDiskMajority,
				v1alpha1.QuorumNodeAndFileShareMajority, v1alpha1.QuorumNodeAndLeaseMajority, v1alpha1.QuorumNodeAndArbiterMajority, v1alpha1.QuorumDiskOnly)},
			{Path: "dynamicVotes", Label: "Dynamic votes", syntax: boolean, Options: yesOrNo, Hint: "Keeps quorum as nodes leave one at a time."},
		},
		"Node": {
			description,
			{Path: "role", Label: "Role", Options: oneOf(v1alpha1.NodeActive, v1alpha1.NodeStandby), Hint: "Placement prefers Active nodes to Standby nodes."},
			{Path: "votes", Label: "Quorum votes", syntax: number, Options: oneOf("1", "0")},
			{Path: "faultDomain", Label: "Fault domain", Hint: "Nodes that fail together, such as those of one rack."},
		},
		"ResourceGroup": {
			description,
			{Path: "preferredOwners", Label: "Preferred owners", syntax: names, Hint: "Nodes in order of preference, separated by commas."},
			{Path: "preferredFaultDomain", Label: "Preferred fault domain", Hint: "The site in which the group starts, and to which it fails back."},
			{Path: "priority", Label: "Priority", syntax: number,
				Options: []option{{"3000", "High (3000)"}, {"2000", "Medium (2000)"}, {"1000", "Low (1000)"}, {"0", "No automatic start (0)"}}},
			{Path: "failover.threshold", Label: "Failover limit", syntax: number, Hint: "After this many failovers within the period, the group stays Failed."},
			{Path: "failover.period", Label: "Failover period", Hint: "A duration, such as 10h."},
			{Path: "failback.policy", Label: "Failback", Options: oneOf(v1alpha1.FailbackNever, v1alpha1.FailbackImmediate, v1alpha1.FailbackWindow),
				Hint: "When the group returns to a more preferred node."},
			{Path: "failback.delay", Label: "Failback delay", Hint: "How long that node must have been up, such as 5m."},
			{Path: "failback.window.start", Label: "Failback window start", Hint: "For the policy Window, such as 01:00."},
			{Path: "failback.window.end", Label: "Failback window end", Hint: "For the policy Window, such as 03:00."},
		},
		"Resource": {
			description,
			{Path: "possibleOwners", Label: "Possible owners", syntax: names, Hint: "Nodes that may run the resource, separated by commas. Empty means all."},
			{Path: "restart.policy", Label: "On failure", Options: []option{
				{string(v1alpha1.RestartThenFailover), "Restart, then fail over"}, {string(v1alpha1.RestartNoFailover), "Restart, but never fail over"},
				{string(v1alpha1.RestartNever), "Do not restart"},
			}},
			{Path: "restart.threshold", Label: "Restart limit", syntax: number, Hint: "Restarts on one node within the period."},
			{Path: "restart.period", Label: "Restart period", Hint: "A duration, such as 15m."},
			{Path: "restart.delay", Label: "Restart delay", Hint: "A duration, such as 500ms."},
		},
	}
)

// document is a spec as decoded JSON.
type document = map[string]any

// show returns the property's value in a spec as its control holds it.
func (p *property) show(spec document) string {
	path := strings.Split(p.Path, ".")
	if list, found, _ := unstructured.NestedStringSlice(spec, path...); found {
		return strings.Join(list, ", ")
	}
	if value, _, _ := unstructured.NestedFieldNoCopy(spec, path...); value != nil {
		return unixLines(fmt.Sprint(value))
	}
	return ""
}

// unixLines undoes a browser's conversion of line ends.
func unixLines(text string) string {
	return strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
}

// set stores typed text in a spec. Empty text removes the field, so that its default applies.
func (p *property) set(spec document, text string) error {
	path := strings.Split(p.Path, ".")
	if text = strings.TrimSpace(text); text == "" {
		unstructured.RemoveNestedField(spec, path...)
		if parent, found, _ := unstructured.NestedMap(spec, path[:len(path)-1]...); found && len(parent) == 0 && len(path) > 1 {
			unstructured.RemoveNestedField(spec, path[:len(path)-1]...)
		}
		return nil
	}
	switch p.syntax {
	case number:
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return errors.New("enter a whole number")
		}
		return unstructured.SetNestedField(spec, n, path...)
	case boolean:
		b, err := strconv.ParseBool(text)
		if err != nil {
			return errors.New("select Yes or No")
		}
		return unstructured.SetNestedField(spec, b, path...)
	case names:
		return unstructured.SetNestedStringSlice(spec, strings.Fields(strings.ReplaceAll(text, ",", " ")), path...)
	default:
		return unstructured.SetNestedField(spec, text, path...)
	}
}
