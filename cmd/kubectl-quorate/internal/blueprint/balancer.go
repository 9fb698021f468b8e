package blueprint

import (
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Values of the field backend.
const (
	backendApplication = "Application"
	backendService     = "Service"
	backendContainer   = "Container"
	backendExisting    = "Existing"
)

const bothProtocols = "Both"

func defaultBackend(f *Form) string {
	switch {
	case f.Typed("image"):
		return backendContainer
	case f.Typed("unit"):
		return backendService
	case f.Typed("group") && !f.Typed(CommandField):
		return backendExisting
	}
	return backendApplication
}

func balancerWizard() *Wizard {
	withProcess := is("backend", "to the backends Application and Container", backendApplication, backendContainer)
	command := commandField().only(withProcess)
	command.required = func(f *Form) bool { return f.get("backend") == backendApplication }
	health := healthSection()
	health.Fields[0].When = withProcess
	health.Fields[0].Hint = "A TCP port that must accept connections on each host. Without it, Quorate checks only that the process runs."
	return &Wizard{
		Kind: "load-balancer", Title: "Load balancer", build: buildBalancer,
		Summary: "One virtual IP that all hosts serve at once, each with its own copy of a program.",
		Examples: []string{
			"front --address 10.77.2.130 --ports 8091 -- /usr/bin/python3 -m http.server 8091 -d /usr/share/doc",
			"web --address 10.77.2.131 --ports 80,443 --image docker.io/library/nginx:1.29 --dry-run -o yaml",
		},
		Sections: []Section{
			groupSection("my-balancer", v1alpha1.GroupModeLoadBalanced),
			{Title: "Address and ports", Fields: append(addressFields(always), Field{
				Name: "ports", Label: "Ports", Type: Words, Example: "80, 443, 8000-8010", required: always,
				Hint: "The ports and port ranges whose traffic is balanced.", paths: []string{"spec.networkLoadBalancer.portRules"},
			}, Field{
				Name: "protocol", Label: "Protocol", Type: OneOf, Hint: "The protocol of these ports.", fallback: fixed(string(v1alpha1.ProtocolTCP)),
				Options: plainChoices(string(v1alpha1.ProtocolTCP), string(v1alpha1.ProtocolUDP), bothProtocols),
			}, Field{
				Name: "affinity", Label: "Affinity", Type: OneOf, Hint: "Which connections go to the same host.", fallback: fixed(string(v1alpha1.AffinitySingle)),
				Options: []Choice{
					{string(v1alpha1.AffinitySingle), "All connections of a client"}, {string(v1alpha1.AffinityNetwork), "All connections of a client's subnet"},
					{string(v1alpha1.AffinityNone), "Each connection is balanced separately"},
				},
			})},
			{Title: "Backend", Fields: []Field{{
				Name: "backend", Label: "Backend", Type: OneOf, Hint: "What serves the clients on each host.", fallback: defaultBackend,
				defaultText: "the one that the other flags describe",
				Options: []Choice{
					{backendApplication, "A program"}, {backendService, "A systemd unit"}, {backendContainer, "A container on the host's network"},
					{backendExisting, "Whatever the group or the hosts already run"},
				},
			}, unitField().only(is("backend", "to the backend Service", backendService)),
				imageField().only(is("backend", "to the backend Container", backendContainer)), command}},
			health,
		},
	}
}

func buildBalancer(d *draft) {
	d.addGroup(v1alpha1.GroupModeLoadBalanced)
	switch d.get("backend") {
	case backendApplication:
		d.addApplication()
	case backendService:
		d.addService()
	case backendContainer:
		d.addContainer()
	}
	balancer := &v1alpha1.NetworkLoadBalancer{ClusterIP: d.virtualIP("address", d.clientNetworks()), Network: d.get("network"), PortRules: d.portRules()}
	var needs []*v1alpha1.Resource
	if d.get("backend") != backendExisting {
		needs = []*v1alpha1.Resource{first(d.members)}
	} else {
		for _, r := range d.membersOf(v1alpha1.TypeGenericApplication, v1alpha1.TypeGenericService, v1alpha1.TypeContainer, v1alpha1.TypeOCF, v1alpha1.TypeCustom) {
			if c := r.Spec.Container; c != nil && (c.Network == v1alpha1.ContainerNetworkPrivate || len(c.NodeAddresses) > 0) {
				balancer.Containers = append(balancer.Containers, r.Name)
			} else {
				needs = append(needs, r)
			}
		}
		if len(needs)+len(balancer.Containers) == 0 {
			d.warn("backend", "the group runs no program, so a host keeps its share of the clients even if nothing answers on its ports")
		}
	}
	r := d.addResource("balancer", v1alpha1.TypeNetworkLoadBalancer, v1alpha1.ResourceParameters{NetworkLoadBalancer: balancer}, needs...)
	switch containers := balancer.Containers; {
	case len(containers) == 1:
		r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: containers[0]})
	case len(containers) > 1:
		r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{AnyOf: containers})
	}
}

func (d *draft) portRules() []v1alpha1.PortRule {
	rules := []v1alpha1.PortRule{}
	for _, text := range d.words("ports") {
		start, end, isRange := strings.Cut(text, "-")
		if start == "" || isRange && end == "" {
			d.fail("ports", "%q is neither a port nor a range, such as 8000-8010", text)
		}
		rule := v1alpha1.PortRule{
			Name: "port-" + text, StartPort: d.port("ports", start), Protocol: v1alpha1.Protocol(d.unlessDefault("protocol", bothProtocols)),
			Affinity: v1alpha1.Affinity(d.unlessDefault("affinity", string(v1alpha1.AffinitySingle))),
		}
		if isRange {
			rule.EndPort = new(d.port("ports", end))
		}
		rules = append(rules, rule)
	}
	return rules
}
