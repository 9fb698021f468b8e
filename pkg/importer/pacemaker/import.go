package pacemaker

import (
	"cmp"
	"net/netip"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/importer/naming"
	"github.com/quorate/quorate/internal/importer/output"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/validation"
)

// Options are what a CIB does not say.
type Options struct {
	// ClusterName is the name of the Cluster; default the CIB's cluster-name, else corosync's, else "imported".
	ClusterName string
	// Namespace of groups and resources; default "default".
	Namespace string
	// Corosync is the text of corosync.conf, which has the nodes' addresses; nil when there is none.
	Corosync []byte
	// CorosyncName is how errors call that file; default corosync.conf.
	CorosyncName string
	// Addresses are addresses of nodes, by the node's name in the CIB, with their prefix lengths. They come before corosync's.
	Addresses map[string][]netip.Prefix
	// Offline sets the desiredState of every group to Offline, so that the manifests can be applied while Pacemaker still runs.
	Offline bool
	// Existing says that the cluster exists already, so the report does not say how to set it up.
	Existing bool
	// ReadDomain returns the domain XML that the parameter config of a VirtualDomain names. If it is nil, those
	// resources keep their OCF agent.
	ReadDomain func(config string) ([]byte, error)
	// ReadScript returns a script or agent by its absolute path on the hosts, so that the import can search it for uses of
	// Pacemaker. local says that the file is this machine's own, not a copy from a host. If ReadScript is nil, the
	// report lists the scripts as unchecked.
	ReadScript func(path string) (content []byte, local bool, err error)
}

// Result is what an import makes.
type Result struct {
	Cluster   *v1alpha1.Cluster
	Quorum    *v1alpha1.QuorumConfig
	Nodes     []*v1alpha1.Node
	Groups    []*v1alpha1.ResourceGroup
	Resources []*v1alpha1.Resource
	// Secrets have the credentials of fencing devices and OCF resources.
	Secrets []*corev1.Secret
	Report  Report
	// Origins has the Resource or Node that each imported primitive became, or became part of, by the primitive's id.
	// It has the Cluster for a ping agent, and the last instance for a globally unique clone.
	Origins map[string]runtime.Object
	// Losses are the resources, guest nodes and mandatory constraints that are not imported in full. Fencing devices are not listed.
	Losses []Loss
}

// Loss is an element of the CIB that is not imported in full. The report explains it.
type Loss struct {
	Element, ID string
	// Partial is true if the element is imported, but with a different meaning.
	Partial bool
}

// Objects are all objects in the order in which to apply them.
func (r *Result) Objects() []runtime.Object {
	objects := []runtime.Object{r.Cluster, r.Quorum}
	for _, s := range r.Secrets {
		objects = append(objects, s)
	}
	return append(objects, output.InOrder(r.Nodes, r.Groups, r.Resources)...)
}

// Snapshot returns the objects as pkg/snapshot and pkg/validation take them.
func (r *Result) Snapshot() *snapshot.Objects {
	o := &snapshot.Objects{Name: r.Cluster.Name, Cluster: r.Cluster, Quorum: r.Quorum, Nodes: r.Nodes, Groups: r.Groups, Resources: r.Resources}
	o.Sort()
	return o
}

// importer is the working state of one import.
type importer struct {
	opts     Options
	c        *config
	corosync *corosync
	report   *reporter
	result   *Result
	// name is the name of the Cluster.
	name  string
	units []*unit

	nodeNames, groupNames, resourceNames *names
	deviceNames                          naming.Set
	ticketGroups                         map[string]string
	classes                              classes
	// replicated counts the ReplicatedDisks.
	replicated int

	// pings are the ping clones by their node attribute, and connectivity has the rules on those attributes.
	pings        map[string]*primitive
	connectivity []connectivityRule

	networks []*network
	// placeholder is the last placeholder address, and virtualIPs are those that it must avoid.
	placeholder netip.Addr
	virtualIPs  map[string]bool

	// requirements are by provider.
	requirements map[*primitive][]*requirement
	holds        []hold
	// losses are indexes into Result.Losses, and quoted are the elements that the report shows in full.
	losses map[*element]int
	quoted map[*element]bool
}

// Import reads a CIB. An error is a *SyntaxError with the line, unless it is about corosync.conf, which it then names.
func Import(cib []byte, opts Options) (*Result, error) {
	im := &importer{
		opts: opts, result: &Result{Origins: map[string]runtime.Object{}},
		nodeNames: newNames("Node"), groupNames: newNames("ResourceGroup"), resourceNames: newNames("Resource"),
		ticketGroups: map[string]string{}, classes: classes{taken: map[string]bool{}, count: map[string]int{}},
		requirements: map[*primitive][]*requirement{}, losses: map[*element]int{}, quoted: map[*element]bool{},
		pings: map[string]*primitive{},
	}
	im.report = &reporter{}
	var err error
	if im.c, err = parse(cib, im.report); err != nil {
		return nil, err
	}
	if err := im.readCorosync(); err != nil {
		return nil, err
	}
	if im.opts.Namespace == "" {
		im.opts.Namespace = "default"
	}
	im.name = im.clusterName()
	im.translate()
	im.check()
	if opts.Offline {
		for _, g := range im.result.Groups {
			g.Spec.DesiredState = v1alpha1.DesiredOffline
		}
	}
	im.result.Report = im.report.sorted()
	return im.result, nil
}

// translate makes the objects. doc.go explains the order of the steps.
func (im *importer) translate() {
	im.classify()
	im.readTargetRoles()
	locations, colocations := im.locate(), im.readColocations()
	im.makeNodes()
	im.makeFencing()

	im.divide(colocations.together)
	for _, u := range im.units {
		im.convert(u)
	}
	im.nameUnits()
	im.gateways()
	im.limitInstances()

	im.settleLocations(locations)
	for _, p := range colocations.together {
		im.colocate(p)
	}
	for _, s := range colocations.apart {
		im.separate(s)
	}
	im.orders()
	im.tickets()
	im.linkUnits()
	im.linkResources()
	im.inspectScripts()
	im.holdHomeless()
	im.spreadOffline()

	for _, u := range im.units {
		im.makeGroup(u)
	}
	im.makeCluster()
	im.settleDropped()
	im.sweep(im.c.root)
}

// check validates what was made as the controllers will, so that nothing that they refuse comes as a surprise.
func (im *importer) check() {
	for _, f := range validation.Check(im.result.Snapshot()).All() {
		if f.Warning {
			continue
		}
		entry := Entry{Severity: Todo, Element: string(f.Kind), ID: f.Name, What: f.Field + ": " + f.Message, Do: "change the manifest; until then the group is not started"}
		if f.Reason == v1alpha1.ResourceReasonTypeNotSupported {
			entry.Do = "this type is not implemented: replace it with a GenericApplication that runs the binary directly, or omit it"
		}
		im.report.addEntry(&entry)
	}
}

// clusterName is the name of the Cluster.
func (im *importer) clusterName() string {
	name := cmp.Or(im.opts.ClusterName, im.c.properties.take("cluster-name"))
	if name == "" && im.corosync != nil {
		name = im.corosync.value("totem.cluster_name")
	}
	if strings.TrimSpace(name) == "" {
		return "imported"
	}
	return label(name)
}
