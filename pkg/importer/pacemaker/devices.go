package pacemaker

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/fencedriver"
)

var (
	fenceDriver    = regexp.MustCompile(`^fence_[a-z0-9_]{1,57}$`)
	fenceParameter = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]{0,62}$`)
	// oneHost matches the agents that control the one host at their address, and so take no plug unless port_as_ip is set.
	oneHost = regexp.MustCompile(`^fence_(alom|amt|amt_ws|drac|dummy|idrac|ilo[2-5]?(_ssh)?|ilo_mp|imm|ipmilan|ipmilanplus|redfish|rsa|rsb)$`)
)

// newNamesOf are today's names of parameters that the agents know under older ones too.
var newNamesOf = map[string]string{
	"ipaddr": "ip", "login": "username", "passwd": "password", "passwd_script": "password_script", "port": "plug", "secure": "ssh", "userid": "username",
}

// reserved are parameters that Quorate sets itself, or does not allow.
var reserved = []string{
	"action", "option", "debug", "debug_file", "verbose", "verbose_level", "quiet", "help", "version", "separator", "nodename", "agent", "fence_agent",
}

// maxFenceParameters leaves room for the plug.
const maxFenceParameters = 31

// device is a fencing device of the CIB.
type device struct {
	*primitive
	// hosts are the nodes that it fences, with their plugs from pcmk_host_map. It is nil for a device that fences any node.
	hosts map[*node]string
	// argument is the parameter that selects the host, or empty if there is none.
	argument   string
	parameters []v1alpha1.NameValue
	secrets    map[string]string
	secretRef  *v1alpha1.SecretReference
	timeout    time.Duration
	// usedBy are the nodes whose fencing has the device.
	usedBy map[*node]bool
}

func (d *device) fences(n *node) bool {
	_, ok := d.hosts[n]
	return ok || d.hosts == nil
}

// device reads a primitive of class stonith, or drops it and returns nil.
func (im *importer) device(p *primitive) *device {
	switch unsuitable := fencedriver.Check(p.agent); {
	case p.stopped || len(im.c.nodes) > 0 && !slices.ContainsFunc(im.c.nodes, p.parent.placement.allows):
		im.drop(p, "add it to spec.fencing of its Nodes if it works", "the fencing device %s is disabled: it is stopped, or no node may run it", p.id)
	case unsuitable != nil:
		im.drop(p, "use a device that switches the power and reports its state, or a watchdog (Cluster.spec.selfFence.watchdogDevice); "+
			"the reservations of PhysicalDisk resources block writes from a previous owner", "%v", unsuitable)
	case !fenceDriver.MatchString(p.agent):
		im.drop(p, "use the agent of ClusterLabs' fence-agents for the same device in Node.spec.fencing",
			"%s is not one of ClusterLabs' fence agents (fence_...)", p.spec())
	case len(p.conditional) > 0:
		im.drop(p, "write spec.fencing of its Nodes by hand", "the parameters of the fencing device %s depend on rules", p.id)
	default:
		d := &device{primitive: p, secrets: map[string]string{}, usedBy: map[*node]bool{}}
		im.readParameters(d)
		im.readHosts(d)
		return d
	}
	return nil
}

func listSeparator(r rune) bool { return r == ',' || r == ' ' || r == ';' || r == '\t' }

// readHosts finds out which nodes a device fences, and how it tells them apart.
func (im *importer) readHosts(d *device) {
	entries := strings.FieldsFunc(d.params.take("pcmk_host_list"), listSeparator)
	entries = append(entries, strings.FieldsFunc(d.params.take("pcmk_host_map"), func(r rune) bool { return r != ',' && listSeparator(r) })...)
	if len(entries) > 0 {
		d.hosts = map[*node]string{}
	} else {
		im.report.add(Todo, d.at, "check spec.fencing of every Node",
			"device %s does not list its hosts (pcmk_host_list, pcmk_host_map): it is assumed to fence all nodes", d.id)
	}
	d.readArgument()
	for _, entry := range entries {
		im.addHost(d, entry)
	}
	if d.params.value("pcmk_host_check") == "static-list" && d.hosts != nil {
		d.params.take("pcmk_host_check")
	}
	if d.argument == "" && (len(d.hosts) > 1 || d.hosts == nil && len(im.c.nodes) > 1) {
		im.report.add(Todo, d.at, "give each Node the address or plug of its own host",
			"device %s has the same parameters for several nodes, so it would switch off the same host for all of them", d.id)
	}
}

// addHost adds an entry of pcmk_host_list or pcmk_host_map.
func (im *importer) addHost(d *device, entry string) {
	host, plug := entry, ""
	if at := strings.IndexAny(entry, ":="); at >= 0 {
		host, plug = entry[:at], entry[at+1:]
	}
	n := im.c.node(host)
	if n == nil || n.kind == guestNode || len(plug) > maxParameterValue || strings.ContainsAny(plug, "\r\n") {
		im.report.add(Note, d.at, "", "device %s lists %s, which is not an imported node with a valid plug", d.id, plain(entry))
		return
	}
	if d.hosts[n] = plug; plug != "" && d.argument == "" {
		im.report.add(Note, d.at, "", "device %s maps %s, but takes no plug or has a fixed one", d.id, plain(entry))
	}
}

// readArgument decides which parameter gets the node's name or plug. As in Pacemaker, a value that the CIB gives it wins.
func (d *device) readArgument() {
	name := d.params.value("pcmk_host_argument")
	if name == "" && oneHost.MatchString(d.agent) && !d.has("port_as_ip") {
		return
	}
	name = cmp.Or(newNamesOf[name], name, "plug")
	if !fenceParameter.MatchString(name) || slices.Contains(reserved, name) || strings.HasSuffix(name, "_script") {
		name = "plug"
	} else if d.params.take("pcmk_host_argument") == "none" {
		return
	}
	d.parameters = slices.DeleteFunc(d.parameters, func(v v1alpha1.NameValue) bool { return v.Name == name && v.Value == "dynamic" })
	if !d.has(name) {
		d.argument = name
	}
}

func (d *device) has(name string) bool {
	_, secret := d.secrets[name]
	return secret || slices.ContainsFunc(d.parameters, func(v v1alpha1.NameValue) bool { return v.Name == name })
}

func (im *importer) readParameters(d *device) {
	for i := range d.params {
		p := &d.params[i]
		name := strings.ReplaceAll(p.name, "-", "_")
		name = cmp.Or(newNamesOf[name], name)
		switch {
		case strings.HasPrefix(name, "pcmk_"):
			im.fencingOption(d, p)
		case strings.HasSuffix(name, "_script"):
			im.tell(Todo, p, "put the script's output into the device's Secret, under the key "+strings.TrimSuffix(name, "_script"),
				"Quorate does not run scripts for the credentials of device %s", d.id)
		case slices.Contains(reserved, strings.ToLower(name)), !fenceParameter.MatchString(name), d.has(name),
			strings.ContainsAny(p.value, "\r\n"), len(p.value) > maxParameterValue, len(d.parameters)+len(d.secrets) == maxFenceParameters:
		case isSecret(name, p.value):
			p.used, d.secrets[name] = true, p.value
		default:
			p.used, d.parameters = true, append(d.parameters, v1alpha1.NameValue{Name: name, Value: p.value})
		}
	}
}

// fencingOption handles a parameter for Pacemaker's fencer, not for the agent.
func (im *importer) fencingOption(d *device, p *nv) {
	switch p.name {
	case "pcmk_off_timeout", "pcmk_reboot_timeout":
		if timeout, ok := parseDuration(p.value); ok && timeout > 0 && timeout <= maxLevelTimeout && d.timeout == 0 {
			p.used, d.timeout = true, timeout
		}
	case "pcmk_delay_base", "pcmk_delay_max":
		im.tell(Note, p, "", "votes and the witness decide which partition survives, not a fencing race")
	case "pcmk_reboot_action":
		im.tell(Note, p, "set Node.spec.powerAfterFencing to Off if the host should stay off", "Quorate always switches the power off, and then on")
	}
}

// deviceFor returns the device as one node's fencing uses it.
func (im *importer) deviceFor(d *device, n *node) v1alpha1.FencingDevice {
	if len(d.usedBy) == 0 && len(d.secrets) > 0 {
		name := im.name + "-fencing-" + im.deviceNames.Take(d.id)
		im.addSecret(d.primitive, v1alpha1.SystemNamespace, name, d.secrets, "config/rbac/fencing_secrets.yaml")
		d.secretRef = &v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: name}
	}
	d.usedBy[n] = true
	parameters := slices.Clone(d.parameters)
	if d.argument != "" {
		parameters = append(parameters, v1alpha1.NameValue{Name: d.argument, Value: cmp.Or(d.hosts[n], n.name)})
	}
	return v1alpha1.FencingDevice{Driver: d.agent, Parameters: parameters, SecretRef: d.secretRef}
}
