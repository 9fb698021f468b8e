package blueprint

import (
	"net/netip"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
)

const defaultMountRoot = "/srv/quorate"

func nameField(hint, example string) Field {
	return Field{
		Name: NameField, Label: "Name", Hint: hint, Example: example, required: always,
		paths: []string{"metadata.name"},
	}
}

func descriptionField() Field {
	return Field{Name: "description", Label: "Description", Hint: "Free text that tells others what this is for.", paths: []string{"spec.description"}}
}

func clusterWizard() *Wizard {
	return &Wizard{
		Kind: "cluster", Title: "Cluster", Standalone: true, build: buildCluster,
		Summary: "A new cluster with its networks, nodes and quorum.",
		Examples: []string{
			"prod --client-network 192.168.7.0/24 --node a=192.168.7.11 --node b=192.168.7.12 --node c=192.168.7.13 --allow-namespace shop --dry-run -o yaml",
			"pair --client-network 192.168.7.0/24 --node a=192.168.7.11 --node b=192.168.7.12 --witness-path /mnt/witness",
		},
		Sections: []Section{
			{Title: "Cluster", Fields: []Field{nameField("Names the Cluster and its QuorumConfig.", "prod"), descriptionField()}},
			{Title: "Networks and nodes", Fields: []Field{{
				Name: "client-network", Label: "Client network", Type: Words, Example: "192.168.7.0/24", required: always,
				Hint:  "The subnets of the network lan, which carries virtual IPs and heartbeats.",
				paths: []string{"spec.networks[0]"},
			}, {
				Name: "heartbeat-network", Label: "Heartbeat network", Type: Words, Example: "10.0.0.0/24",
				Hint:  "The subnets of a second network, hb, which carries only heartbeats. With it, one broken link does not cause a failover.",
				paths: []string{"spec.networks[1]"},
			}, {
				Name: "node", Label: "Nodes", Type: Lines, Example: "node-a=192.168.7.11,10.0.0.11",
				Hint:  "A host and its own addresses, as HOST=ADDRESS,ADDRESS. You can add nodes later.",
				paths: []string{"spec.addresses", "spec.hostName"},
			}}},
			{Title: "Quorum", Fields: quorumFields()},
			{Title: "Allowed workloads", Fields: allowFields()},
			{Title: "Access and fencing", Advanced: true, Fields: []Field{{
				Name: "address", Label: "Cluster address", Example: "192.168.7.10", paths: []string{"spec.access", "spec.ipAddress"},
				Hint: "A virtual IP on the client network, at which you can reach the cluster whichever nodes are up.",
			}, {
				Name: "watchdog", Label: "Watchdog device", Example: "/dev/watchdog0", paths: []string{"spec.selfFence"},
				Hint: "The watchdog that resets a host whose kernel hangs. Every host must have it.",
			}, {
				Name: "heartbeat-secret", Label: "Heartbeat key Secret", paths: []string{"spec.heartbeat"},
				Hint:     "The Secret in " + v1alpha1.SystemNamespace + " with the key that authenticates heartbeats.",
				fallback: func(f *Form) string { return f.name() + "-heartbeat-key" },
			}}},
		},
	}
}

func allowFields() []Field {
	const entry = "spec.allowedResourceTypes[0]."
	withNamespace := given("allow-namespace", "with an allowed namespace")
	return []Field{{
		Name: "allow-namespace", Label: "Namespaces", Type: Words, Example: "shop", paths: []string{entry + "namespaces"},
		Hint: "The namespaces that may run workloads. Anyone who can create Resources in them can run programs as root on the hosts.",
	}, {
		Name: "allow-type", Label: "Resource types", Type: Words, When: withNamespace, paths: []string{entry + "types"}, required: always,
		Hint: "The resource types that these namespaces may use. The default is every type that a wizard creates.",
		fallback: fixed("PhysicalDisk, LoopbackDisk, ReplicatedDisk, IPAddress, NetworkName, FileShare, GenericApplication, GenericService, " +
			"Container, NetworkLoadBalancer, PostgreSQL, OCF, VirtualMachine"),
	}, {
		Name: "allow-device", Label: "Devices", Type: Words, When: withNamespace, paths: []string{entry + "devices"},
		Hint: "Patterns for the devices and backing files that disks may use.", fallback: fixed("/dev/disk/by-id/wwn-*, /dev/disk/by-partlabel/quorate-*"),
	}, {
		Name: "mount-root", Label: "Mount roots", Type: Words, When: withNamespace, paths: []string{entry + "mountRoots"},
		Hint: "The directories below which disks may be mounted.", fallback: fixed(defaultMountRoot),
	}}
}

func buildCluster(d *draft) {
	name := d.name()
	spec := v1alpha1.ClusterSpec{Description: d.get("description"), Autonomy: v1alpha1.AutonomyEnabled, Networks: d.newNetworks()}
	spec.SelfFence.WatchdogDevice = d.get("watchdog")
	secret := d.secretName("heartbeat-secret", d.get("heartbeat-secret"))
	spec.Heartbeat.KeySecretRef = v1alpha1.SecretReference{Namespace: v1alpha1.SystemNamespace, Name: secret}
	d.needSecret("Create the heartbeat key unless it exists, and let the agents read it. The cluster cannot form without it.",
		v1alpha1.SystemNamespace, secret, `--from-literal=key="$(openssl rand -base64 32)"`, "get,list,watch")
	if d.get("address") != "" {
		spec.Access = &v1alpha1.ClusterAccess{Network: spec.Networks[0].Name, Address: d.virtualIP("address", spec.Networks[:1])}
	}
	spec.AllowedResourceTypes = d.newAllowList()
	d.add("Cluster", &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: spec})
	quorum := d.quorumSpec(name)
	if len(d.lines("node")) == 2 && d.get("mode") == modeDisk {
		quorum.DynamicVotes = new(false) // either node can then start alone with the disk
	}
	d.add("QuorumConfig", &v1alpha1.QuorumConfig{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: quorum})

	var nodes []*v1alpha1.Node
	for _, line := range d.lines("node") {
		if !d.Typed("client-network") {
			break // the addresses cannot be assigned to networks yet
		}
		host, addresses, found := strings.Cut(line, "=")
		if !found {
			d.fail("node", "%q has no addresses: write HOST=ADDRESS,ADDRESS", line)
			continue
		}
		n := d.newNode(name, strings.TrimSpace(host), nodes)
		if n == nil {
			continue
		}
		n.Spec.Addresses = d.nodeAddresses("node", splitWords(addresses), spec.Networks, nodes)
		nodes = append(nodes, n)
		d.add("Node", n)
	}
	d.needAgents(nodes...)
	d.checkVoters(len(nodes))
}

func (d *draft) newNetworks() []v1alpha1.ClusterNetwork {
	var seen []netip.Prefix
	subnets := func(field string) []string {
		for _, text := range d.words(field) {
			subnet, err := netip.ParsePrefix(text)
			if err != nil {
				d.fail(field, "%q is not a subnet, such as %s", text, d.Field(field).Example)
			}
			for _, other := range seen {
				if other.Overlaps(subnet) {
					d.fail(field, "%s overlaps %s: each address must belong to one subnet", subnet, other)
				}
			}
			seen = append(seen, subnet)
		}
		return d.words(field)
	}
	networks := []v1alpha1.ClusterNetwork{{Name: "lan", Role: v1alpha1.NetworkInternalAndClient, CIDRs: subnets("client-network")}}
	if cidrs := subnets("heartbeat-network"); len(cidrs) > 0 {
		networks = append(networks, v1alpha1.ClusterNetwork{Name: "hb", Role: v1alpha1.NetworkInternal, CIDRs: cidrs})
	}
	return networks
}

func (d *draft) newAllowList() []v1alpha1.AllowedResourceTypes {
	namespaces := d.words("allow-namespace")
	if len(namespaces) == 0 {
		d.warn("allow-namespace", "the cluster will refuse every workload until you allow a namespace")
		return nil
	}
	var commands []string
	for _, namespace := range namespaces {
		if namespace != "*" {
			d.checkLabel("allow-namespace", namespace)
			commands = append(commands, manual.Commands("kubectl create namespace ")+namespace)
		}
	}
	if len(commands) > 0 {
		d.prepare("Create the namespaces unless they exist.", commands...)
	}
	return []v1alpha1.AllowedResourceTypes{{
		Name: "workloads", Namespaces: namespaces, Types: d.words("allow-type"), Devices: d.words("allow-device"), MountRoots: d.words("mount-root"),
		MountOptions: []string{"dirsync", "noatime", "noexec", "ro", "sync"}, RequiredMountOptions: []string{"nosuid", "nodev"}, ExclusivePaths: true,
	}}
}
