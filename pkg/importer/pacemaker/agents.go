package pacemaker

import (
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	ocfagent "github.com/quorate/quorate/pkg/ocf"
)

// lettersAndDigits are what names are made of at least. A text is made of a set when trimming the set leaves nothing of it.
const lettersAndDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

// setType gives a Resource the type that is nearest to the agent. It says false when there is nothing to make of it.
func (im *importer) setType(u *unit, p *primitive, r *v1alpha1.Resource) bool {
	switch p.spec() {
	case "ocf:heartbeat:IPaddr2", "ocf:heartbeat:IPaddr", "ocf:heartbeat:IPv6addr":
		return im.address(u, p, r)
	case "ocf:heartbeat:Filesystem":
		return im.filesystem(u, p, r)
	case "ocf:heartbeat:LVM-activate", "ocf:heartbeat:LVM":
		return im.volumeGroup(u, p, r)
	case "ocf:heartbeat:anything":
		return im.program(p, r)
	}
	switch p.class {
	case "ocf":
		return im.ocf(p, r)
	case "systemd", "service", "lsb":
		return im.service(p, r)
	}
	im.report.add(NotImported, p.at, "find an OCF agent or a systemd unit that does the same", "resources of class %s (%s) have no equivalent", p.class, p.spec())
	return false
}

func (im *importer) address(u *unit, p *primitive, r *v1alpha1.Resource) bool {
	text := cmpOr(p.params.value("ip"), p.params.value("ipv6addr"))
	host, inline, _ := strings.Cut(text, "/")
	a, err := netip.ParseAddr(strings.TrimSpace(host))
	if err != nil || !a.Unmap().IsGlobalUnicast() || a.Zone() != "" {
		im.report.add(NotImported, p.params.at("ip", p.at), "fix it and import again", "%s has no usable address: %q", p.id, text)
		return false
	}
	a = a.Unmap()
	length, ok := netmask(cmpOr(p.params.value("cidr_netmask"), inline), a)
	if !ok {
		im.report.add(Todo, p.params.at("cidr_netmask", p.at), "set the prefix length of the address", "%s has an invalid netmask: %q", p.id, p.params.value("cidr_netmask"))
	}
	network, prefix, found := im.serve(p.at, a, length)
	if !found {
		return false
	}
	if nic := p.params.value("nic"); nic != "" {
		im.report.add(Note, p.params.at("nic", p.at), "", "nic=%s of %s is not carried over: the interface is the one with an address of network %s", nic, p.id, network)
	}
	if u.balanced() {
		return im.sharedAddress(u, p, r, network, prefix)
	}
	r.Spec.Type = v1alpha1.TypeIPAddress
	r.Spec.IPAddress = &v1alpha1.IPAddress{Network: network, Address: prefix.String()}
	return true
}

// sharedAddress is IPaddr2 in a clone: with globally-unique each instance answers a part of the clients.
func (im *importer) sharedAddress(u *unit, p *primitive, r *v1alpha1.Resource, network string, prefix netip.Prefix) bool {
	if !u.main().sharesAddress() {
		im.report.add(NotImported, p.at, "use a NetworkLoadBalancer if all nodes should serve clients of the address",
			"%s puts the same address on every node without globally-unique: clients cannot be divided among the nodes", p.id)
		return false
	}
	affinity := v1alpha1.AffinityNone
	if p.params.value("clusterip_hash") == "sourceip" {
		affinity = v1alpha1.AffinitySingle
	}
	im.report.add(Todo, p.at, "put the service into the same group, and add it to dependsOn of "+p.id+": a node on which the service fails then hands "+
		"its clients to the others",
		"%s became a NetworkLoadBalancer: all nodes serve the address, with equal shares", p.id)
	r.Spec.Type = v1alpha1.TypeNetworkLoadBalancer
	r.Spec.NetworkLoadBalancer = &v1alpha1.NetworkLoadBalancer{
		Network: network, ClusterIP: prefix.String(), PortRules: []v1alpha1.PortRule{{Name: "all", StartPort: 0, EndPort: new(int32(65535)), Affinity: affinity}},
	}
	return true
}

// netmask reads a prefix length, or a mask in dots; 0 when there is none.
func netmask(s string, a netip.Addr) (int, bool) {
	if s = strings.TrimSpace(s); s == "" {
		return 0, true
	}
	if n, err := strconv.Atoi(s); err == nil {
		if n > 0 && n <= a.BitLen() {
			return n, true
		}
		return 0, false
	}
	m, err := netip.ParseAddr(s)
	if err != nil || !m.Is4() || !a.Is4() {
		return 0, false
	}
	var bits uint32
	for _, b := range m.As4() {
		bits = bits<<8 | uint32(b)
	}
	for n := 1; n <= 32; n++ {
		if bits == ^uint32(0)<<(32-n) {
			return n, true
		}
	}
	return 0, false
}

// userName is what GenericApplication.user takes as one.
var userName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.-]{0,63}$`)

// program is ocf:heartbeat:anything: a program that stays in the foreground.
func (im *importer) program(p *primitive, r *v1alpha1.Resource) bool {
	file := p.params.value("binfile")
	command := append([]string{file}, strings.Fields(p.params.value("cmdline_options"))...)
	if !strings.HasPrefix(file, "/") || len(command) > 64 || len(p.params.value("cmdline_options")) > 1024 || len(file) > 1024 {
		im.report.add(NotImported, p.at, "write a GenericApplication with the absolute path of the binary",
			"%s has no command that can be imported: binfile=%q", p.id, bounded(file, 80))
		return false
	}
	if strings.ContainsAny(p.params.value("cmdline_options"), `'"\$|;&<>`) {
		im.report.add(Todo, p.params.at("cmdline_options", p.at), "write the arguments as a list: they are not passed through a shell", "the arguments of %s use shell syntax; they were split at spaces", p.id)
	}
	r.Spec.Type = v1alpha1.TypeGenericApplication
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: command}
	switch user := p.params.value("user"); {
	case user == "" || user == "root":
	case userName.MatchString(user):
		r.Spec.GenericApplication.User = user
	default:
		im.report.add(Todo, p.params.at("user", p.at), "set genericApplication.user to the numeric user and group IDs: otherwise the application runs as root",
			"%s runs as user %q, whose name cannot be imported", p.id, bounded(user, 80))
	}
	if d := p.params.value("workdir"); strings.HasPrefix(d, "/") && len(d) <= 256 {
		r.Spec.GenericApplication.WorkingDir = d
	}
	return true
}

// service is a unit of systemd. An init script is one too: systemd makes a unit of each.
func (im *importer) service(p *primitive, r *v1alpha1.Resource) bool {
	unit := p.agent
	if !strings.Contains(unit, ".") {
		unit += ".service"
	}
	if !strings.HasSuffix(unit, ".service") || strings.HasSuffix(unit, "@.service") {
		im.report.add(NotImported, p.at, "use a service unit that has the same effect",
			"%s: %q is a template or not a service: only service units are supported", p.id, bounded(unit, 80))
		return false
	}
	if len(unit) > 255 || strings.Trim(unit, lettersAndDigits+`:_.\@-`) != "" {
		im.report.add(NotImported, p.at, "rename the unit", "%s: %q is not a valid systemd unit name", p.id, unit)
		return false
	}
	if p.class == "lsb" {
		im.report.add(Changed, p.at, "check it with systemctl cat "+unit, "init script %s became the unit that systemd generates for it", p.agent)
	}
	r.Spec.Type = v1alpha1.TypeGenericService
	r.Spec.GenericService = &v1alpha1.GenericService{Unit: unit}
	return true
}

func (im *importer) ocf(p *primitive, r *v1alpha1.Resource) bool {
	ocf := &v1alpha1.OCF{Provider: p.provider, Agent: p.agent}
	if !ocfName(ocf.Provider) || !ocfName(ocf.Agent) {
		im.report.add(NotImported, p.at, "rename the agent", "%s: provider %q or agent %q is not a valid name", p.id, p.provider, p.agent)
		return false
	}
	if err := (ocfagent.Agent{Provider: p.provider, Name: p.agent}).NeedsPacemaker(); err != nil {
		im.report.add(NotImported, p.at, "", "%s: %v", p.id, err)
		return false
	}
	for _, a := range p.params {
		if len(ocf.Parameters) == 64 || len(a.name) > 253 || len(a.value) > 4096 {
			im.report.add(NotImported, a.at, "", "the parameter %s of %s is too long, or exceeds the limit of 64 parameters", bounded(a.name, 80), p.id)
			continue
		}
		ocf.Parameters = append(ocf.Parameters, v1alpha1.NameValue{Name: a.name, Value: a.value})
	}
	r.Spec.Type, r.Spec.OCF = v1alpha1.TypeOCF, ocf
	return true
}

func ocfName(s string) bool {
	if s == "" || len(s) > 63 || strings.ContainsRune("_.-", rune(s[0])) {
		return false
	}
	return strings.Trim(s, lettersAndDigits+"_.-") == ""
}
