package pacemaker

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Fencing devices of a CIB are resources with lists of hosts; here each Node lists its own.

var fenceDriver = regexp.MustCompile(`^fence_[a-z0-9_]{1,57}$`)

// noPower are agents that do not cut power: the agents refuse them, and disks are fenced by their reservations anyway.
var noPower = []string{
	"fence_scsi", "fence_mpath", "fence_ifmib", "fence_brocade", "fence_sanbox2", "fence_cisco_mds", "fence_kdump", "fence_sbd", "fence_watchdog",
	"fence_compute", "fence_evacuate", "fence_heuristics_ping", "fence_ack_manual",
}

// noStatus are agents that cannot confirm that the power is off.
var noStatus = []string{"fence_crosslink", "fence_ovh", "fence_rcd_serial", "fence_legacy"}

// maxDevices is how many devices a level of fencing may have.
const maxDevices = 4

// newNamesOf are today's names of parameters that the agents know under older ones too.
var newNamesOf = map[string]string{
	"ipaddr": "ip", "login": "username", "passwd": "password", "passwd_script": "password_script", "port": "plug", "secure": "ssh", "userid": "username",
}

// own are parameters that Quorate sets itself, or does not allow.
var own = []string{"action", "option", "debug", "debug_file", "verbose", "verbose_level", "quiet", "help", "version", "separator", "nodename"}

// secret are those whose values belong in a Secret.
var secret = regexp.MustCompile(`(?i)(passw|community|secret|token|private_key|apikey|access_key|hexadecimal_kg)`)

// device is a fencing device of the CIB.
type device struct {
	*primitive
	// plugs are the hosts that it fences, with what it calls them; empty when it calls them nothing.
	plugs map[string]string
	// anyHost says that it does not list its hosts.
	anyHost bool
}

func (im *importer) makeFencing() {
	var devices []*device
	for _, r := range im.c.resources {
		for _, p := range r.primitives {
			if p.class == "stonith" {
				if d := im.device(p); d != nil {
					devices = append(devices, d)
				}
			}
		}
	}
	levels := im.levels()
	for i, n := range im.c.nodes {
		node := im.result.Nodes[i]
		if named, ok := levels[n.name]; ok {
			for _, number := range slices.Sorted(maps.Keys(named)) {
				im.addLevel(node, n, named[number], devices, int32(number))
			}
			continue
		}
		for _, d := range devices {
			if _, ok := d.plugs[n.name]; ok || d.anyHost {
				im.addFencing(node, n, int32(len(node.Spec.Fencing)+1), d)
			}
		}
	}
}

// device reads a primitive of class stonith; nil when it has no equivalent.
func (im *importer) device(p *primitive) *device {
	switch {
	case slices.Contains(noPower, p.agent):
		im.report.add(Note, p.at, "use PhysicalDisk resources: their reservations block writes from a previous owner; "+
			"a watchdog is Cluster.spec.selfFence.watchdogDevice",
			"%s does not cut power: it is not carried over", p.agent)
		return nil
	case slices.Contains(noStatus, p.agent):
		im.report.add(NotImported, p.at, "use a device that reports the power state, or a watchdog", "%s cannot confirm that a host is off", p.agent)
		return nil
	case !fenceDriver.MatchString(p.agent):
		im.report.add(NotImported, p.at, "use the agent of ClusterLabs' fence-agents for the same device in Node.spec.fencing", "%s is not one of ClusterLabs' fence agents (fence_...)", p.spec())
		return nil
	}
	d := &device{primitive: p, plugs: map[string]string{}}
	for _, host := range strings.FieldsFunc(p.params.value("pcmk_host_list"), listSeparator) {
		d.plugs[host] = ""
	}
	for _, entry := range strings.FieldsFunc(p.params.value("pcmk_host_map"), func(r rune) bool { return r == ';' || r == ' ' || r == '\t' }) {
		if host, plug, ok := strings.Cut(entry, ":"); ok {
			d.plugs[host] = plug
		} else if host, plug, ok := strings.Cut(entry, "="); ok {
			d.plugs[host] = plug
		}
	}
	if len(d.plugs) == 0 {
		d.anyHost = true
		im.report.add(Todo, p.at, "check Node.spec.fencing of every Node: parameter plug has the node's name",
			"device %s does not list its hosts (pcmk_host_list, pcmk_host_map): it is assumed to fence all nodes", p.id)
	}
	return d
}

func listSeparator(r rune) bool { return r == ',' || r == ' ' || r == ';' || r == '\t' }

// levels reads the fencing topology: by node and number, the devices of the level.
func (im *importer) levels() map[string]map[int]*element {
	all := map[string]map[int]*element{}
	for _, e := range im.c.topology {
		number, err := strconv.Atoi(e.attrs["index"])
		if err != nil || number < 1 || number > 9 {
			im.report.add(NotImported, e, "give it a number from 1 to 9", "%q is not a valid fencing level", e.attrs["index"])
			continue
		}
		var targets []string
		switch {
		case e.attrs["target"] != "":
			targets = []string{e.attrs["target"]}
		case e.attrs["target-pattern"] != "":
			re, err := regexp.Compile("^(?:" + e.attrs["target-pattern"] + ")$")
			if err != nil {
				im.report.add(NotImported, e, "list the nodes individually", "the pattern %q is not supported: %v", e.attrs["target-pattern"], err)
				continue
			}
			for _, n := range im.c.nodes {
				if re.MatchString(n.name) {
					targets = append(targets, n.name)
				}
			}
		default:
			for _, n := range im.c.nodes {
				if v, ok := n.attrs.get(e.attrs["target-attribute"]); ok && v == e.attrs["target-value"] {
					targets = append(targets, n.name)
				}
			}
		}
		for _, t := range targets {
			if all[t] == nil {
				all[t] = map[int]*element{}
			}
			all[t][number] = e
		}
	}
	return all
}

// addLevel imports a level of the topology whole or not at all: some of a host's power supplies prove nothing.
func (im *importer) addLevel(node *v1alpha1.Node, n *node, e *element, devices []*device, number int32) {
	named := strings.FieldsFunc(e.attrs["devices"], listSeparator)
	var found []*device
	for _, id := range named {
		at := slices.IndexFunc(devices, func(d *device) bool { return d.id == id })
		switch {
		case at < 0 && len(named) > 1:
			im.report.add(NotImported, e, "write the level by hand, with every device that supplies the host with power",
				"level %d of node %s needs device %s, which is not imported", number, n.name, id)
			return
		case at >= 0 && !slices.Contains(found, devices[at]):
			found = append(found, devices[at])
		}
	}
	if len(found) > maxDevices {
		im.report.add(NotImported, e, "switch several outlets with one device, as in plug=1,2",
			"level %d of node %s has %d devices: at most %d are supported", number, n.name, len(found), maxDevices)
	} else if len(found) > 0 {
		im.addFencing(node, n, number, found...)
	}
}

// addFencing gives a Node a level of fencing by the devices.
func (im *importer) addFencing(node *v1alpha1.Node, n *node, number int32, devices ...*device) {
	if number > 9 {
		im.report.add(NotImported, devices[0].at, "", "node %s would have more than 9 levels of fencing", n.name)
		return
	}
	if len(devices) == 1 {
		node.Spec.Fencing = append(node.Spec.Fencing, im.singleLevel(n, devices[0], number))
		return
	}
	// Pacemaker's timeouts are for each device, and are a minute by default; here one covers the whole level.
	level := v1alpha1.FencingLevel{Level: number, Timeout: &metav1.Duration{}}
	for _, d := range devices {
		single := im.singleLevel(n, d, number)
		level.Devices = append(level.Devices, single.AllDevices()...)
		timeout := cmp.Or(single.Timeout, &metav1.Duration{Duration: time.Minute})
		level.Timeout.Duration = min(level.Timeout.Duration+timeout.Duration, 10*time.Minute)
	}
	node.Spec.Fencing = append(node.Spec.Fencing, level)
}

// singleLevel returns the level that has only this device.
func (im *importer) singleLevel(n *node, d *device, number int32) v1alpha1.FencingLevel {
	level := v1alpha1.FencingLevel{Level: number, Driver: d.agent}
	secrets := map[string]string{}
	for _, p := range d.params {
		name := strings.ReplaceAll(p.name, "-", "_")
		if strings.HasPrefix(name, "pcmk_") {
			im.fencingOption(&level, p)
			continue
		}
		if newer, ok := newNamesOf[name]; ok {
			name = newer
		}
		switch {
		case slices.Contains(own, name), strings.Contains(p.value, "\n"), len(p.value) > 4096, len(level.Parameters) == 31, name == "" || len(name) > 253:
			im.report.add(Note, p.at, "", "the parameter %s of device %s is not carried over", p.name, d.id)
		case strings.HasSuffix(name, "_script"):
			im.report.add(Todo, p.at, "put the script's output into the device's Secret, under the key "+strings.TrimSuffix(name, "_script"),
				"the parameter %s of device %s is not carried over: Quorate does not run scripts for credentials", p.name, d.id)
		case secret.MatchString(name):
			secrets[name] = p.value
		case !slices.ContainsFunc(level.Parameters, func(v v1alpha1.NameValue) bool { return v.Name == name }):
			level.Parameters = append(level.Parameters, v1alpha1.NameValue{Name: name, Value: p.value})
		}
	}
	d.addPlug(&level, n.name)
	if len(secrets) > 0 {
		level.SecretRef = im.fencingSecret(d, secrets)
	}
	return level
}

// addPlug tells the device which of its hosts is meant.
func (d *device) addPlug(level *v1alpha1.FencingLevel, name string) {
	plug, argument := d.plugs[name], cmpOr(d.params.value("pcmk_host_argument"), "plug")
	if plug == "" && (len(d.plugs) > 1 || d.anyHost) {
		plug = name
	}
	argument = cmpOr(newNamesOf[argument], argument)
	if plug != "" && argument != "none" && len(argument) <= 253 && len(plug) <= 4096 {
		level.Parameters = slices.DeleteFunc(level.Parameters, func(v v1alpha1.NameValue) bool { return v.Name == argument })
		level.Parameters = append(level.Parameters, v1alpha1.NameValue{Name: argument, Value: plug})
	}
}

// fencingOption heeds what is said to Pacemaker, not to the agent.
func (im *importer) fencingOption(level *v1alpha1.FencingLevel, p nv) {
	switch p.name {
	case "pcmk_off_timeout", "pcmk_reboot_timeout":
		d, ok := parseDuration(p.value)
		if ok && d > 0 && d <= 10*time.Minute && level.Timeout == nil {
			level.Timeout = &metav1.Duration{Duration: d}
		}
	case "pcmk_delay_base", "pcmk_delay_max":
		im.report.add(Note, p.at, "", "%s=%s is not carried over: votes and the witness decide which partition survives, not a fencing race", p.name, p.value)
	case "pcmk_reboot_action":
		im.report.add(Note, p.at, "set Node.spec.powerAfterFencing to Off if the host should stay off", "%s=%s is not carried over", p.name, p.value)
	}
}

// fencingSecret makes the device's Secret, once.
func (im *importer) fencingSecret(d *device, data map[string]string) *v1alpha1.SecretReference {
	ref := &v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: bounded(im.clusterName(), 63) + "-fencing-" + label(d.id)}
	if slices.ContainsFunc(im.result.Secrets, func(s *corev1.Secret) bool { return s.Name == ref.Name }) {
		return ref
	}
	im.result.Secrets = append(im.result.Secrets, &corev1.Secret{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"},
		ObjectMeta: metav1.ObjectMeta{Namespace: ref.Namespace, Name: ref.Name}, StringData: data,
	})
	im.report.add(Todo, d.at, "keep the manifest out of version control, or take the Secret out of it; allow agents to read it (config/rbac/fencing_secrets.yaml)",
		"the credentials of device %s became Secret %s", d.id, ref.Name)
	return ref
}
