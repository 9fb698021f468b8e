package validation

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// running is good() with more resources, all accepted and online.
func running(more ...*v1alpha1.Resource) *snapshot.Objects {
	o := good()
	for _, r := range more {
		o.Resources = append(o.Resources, r.DeepCopy())
	}
	for _, g := range o.Groups {
		g.Status.Assignment, g.Status.Accepted = &v1alpha1.Assignment{Node: "a", Epoch: 1}, &v1alpha1.AcceptedGroup{Spec: *g.Spec.DeepCopy()}
	}
	for _, r := range o.Resources {
		r.Status = v1alpha1.ResourceStatus{State: v1alpha1.ResourceOnline, Epoch: 1, Accepted: &v1alpha1.AcceptedResource{Spec: *r.Spec.DeepCopy()}}
	}
	return o
}

func specOf(o *snapshot.Objects, name string) *v1alpha1.ResourceSpec {
	return &o.Resources[slices.IndexFunc(o.Resources, func(r *v1alpha1.Resource) bool { return r.Name == name })].Spec
}

func boxed(name, group string, c v1alpha1.Container, on ...string) *v1alpha1.Resource {
	r := app(name, group, on...)
	r.Spec.Type, r.Spec.GenericApplication, r.Spec.Container = v1alpha1.TypeContainer, nil, &c
	return r
}

func hostName(name, group, host string) *v1alpha1.Resource {
	r := app(name, group, group+"-ip")
	r.Spec.Type, r.Spec.GenericApplication, r.Spec.NetworkName = v1alpha1.TypeNetworkName, nil, &v1alpha1.NetworkName{Name: host}
	return r
}

func ownedBy(r *v1alpha1.Resource, nodes ...string) *v1alpha1.Resource {
	r.Spec.PossibleOwners = nodes
	return r
}

// addOutsiders adds resources in a namespace that nothing allows and that sorts first.
func addOutsiders(o *snapshot.Objects, resources ...*v1alpha1.Resource) {
	g := group("outside")
	g.Namespace, o.Groups = "aaa", append(o.Groups, g)
	for _, r := range resources {
		r.Namespace, o.Resources = "aaa", append(o.Resources, r)
	}
}

// laxNews moves news to a namespace of its own, and sets exclusivePaths for that of shop only.
func laxNews(o *snapshot.Objects) {
	lax := o.Cluster.Spec.AllowedResourceTypes[0]
	lax.Namespaces, o.Groups[1].Namespace = []string{"lax"}, "lax"
	for _, r := range o.Resources[3:] {
		r.Namespace = "lax"
	}
	o.Cluster.Spec.AllowedResourceTypes[0].ExclusivePaths = true
	o.Cluster.Spec.AllowedResourceTypes = append(o.Cluster.Spec.AllowedResourceTypes, lax)
	specOf(o, "news-disk").LoopbackDisk.MountPath = "/srv/quorate/shop/x"
}

var privateBox = v1alpha1.Container{Network: v1alpha1.ContainerNetworkPrivate, Address: "10.88.0.2/24"}

// In these cases news sorts before shop, so by age alone news would win every conflict.
var resolveCases = map[string]struct {
	has    []*v1alpha1.Resource
	adds   []*v1alpha1.Resource
	change func(*snapshot.Objects)
	// refused lists NAME:REASON of the refused changes, blocked the groups that cannot fail over.
	refused, blocked string
}{
	"valid edit":              {change: func(o *snapshot.Objects) { specOf(o, "shop-ip").IPAddress.Address = "10.77.2.9/24" }},
	"unknown network":         {change: func(o *snapshot.Objects) { specOf(o, "shop-ip").IPAddress.Network = "lna" }, refused: "shop-ip:UnknownNetwork"},
	"unknown dependency":      {change: func(o *snapshot.Objects) { specOf(o, "shop-app").DependsOn[0].Name = "x" }, refused: "shop-app:MissingDependency"},
	"unknown group":           {change: func(o *snapshot.Objects) { specOf(o, "shop-disk").GroupName = "shpo" }, refused: "shop-disk:GroupNotFound"},
	"first step of a regroup": {change: func(o *snapshot.Objects) { specOf(o, "shop-app").GroupName = "news" }},
	"undecodable":             {change: func(o *snapshot.Objects) { specOf(o, "shop-app").DecodeError = "spec.x: y" }, refused: "shop-app:Undecodable"},
	"unprotected on a node that cannot be fenced": {change: func(o *snapshot.Objects) {
		o.Cluster.Spec.RequireFencing, specOf(o, "shop-app").DependsOn = true, nil
		o.Node(o.Groups[0].Status.Assignment.Node).Status.Agent = &v1alpha1.AgentStatus{}
	}, refused: "shop-app:Invalid"},
	"unprotected on a node with a watchdog": {change: func(o *snapshot.Objects) {
		o.Cluster.Spec.RequireFencing, specOf(o, "shop-app").DependsOn = true, nil
		o.Node(o.Groups[0].Status.Assignment.Node).Status.Agent = &v1alpha1.AgentStatus{Guards: &v1alpha1.AgentGuards{Watchdog: true}}
	}},
	"cycle": {
		change:  func(o *snapshot.Objects) { specOf(o, "shop-ip").DependsOn = []v1alpha1.Dependency{{Name: "shop-app"}} },
		refused: "shop-ip:DependencyCycle",
	},
	"group edit": {
		change: func(o *snapshot.Objects) {
			o.Groups[0].Spec.Failback.Window = &v1alpha1.TimeWindow{TimeZone: "Europe/Berln"}
		},
		refused: "shop:Invalid",
	},
	"unknown owner beside a valid edit": {change: func(o *snapshot.Objects) {
		specOf(o, "shop-app").PossibleOwners, specOf(o, "shop-ip").Description = []string{"z"}, "edited"
	}, refused: "shop-app:NoPossibleOwner"},
	"owners that exclude each other": {change: func(o *snapshot.Objects) {
		specOf(o, "shop-app").PossibleOwners, specOf(o, "shop-ip").PossibleOwners = []string{"a"}, []string{"b"}
	}, refused: "shop-app:NoPossibleOwner shop-ip:NoPossibleOwner"},
	"new resource, and an edit that needs it, during a move": {
		adds: []*v1alpha1.Resource{address("ip2", "shop", "10.99.0.1/24")},
		change: func(o *snapshot.Objects) {
			specOf(o, "shop-app").DependsOn[1].Name, o.Groups[0].Status.Assignment.Node = "ip2", ""
		},
		refused: "ip2:AddressOutsideNetwork shop-app:MissingDependency",
	},
	"a new group starts only as a whole": {
		adds:   []*v1alpha1.Resource{address("ip2", "shop", "10.99.0.1/24")},
		change: func(o *snapshot.Objects) { o.Groups[0].Status.Assignment = nil }, blocked: "shop",
	},
	"a running resource without a record is not left out": {change: func(o *snapshot.Objects) {
		o.Resources[1].Status.Accepted, specOf(o, "shop-ip").IPAddress.Network = nil, "lna"
	}, blocked: "shop"},
	"withdrawn permission behind an invalid edit": {change: func(o *snapshot.Objects) {
		specOf(o, "shop-disk").GroupName, o.Cluster.Spec.AllowedResourceTypes[0].Devices = "shpo", []string{"/array/disk-2.img"}
	}, refused: "shop-disk:GroupNotFound", blocked: "shop"},
	"address of another": {
		change: func(o *snapshot.Objects) { specOf(o, "news-ip").IPAddress.Address = "10.77.2.101/25" }, refused: "news-ip:AddressInUse",
	},
	"address that a refused edit gave up": {change: func(o *snapshot.Objects) {
		specOf(o, "shop-ip").IPAddress.Address, specOf(o, "news-ip").IPAddress.Address = "10.99.0.1/24", "10.77.2.101/24"
	}, refused: "news-ip:AddressInUse shop-ip:AddressOutsideNetwork"},
	"name of another": {
		has:    []*v1alpha1.Resource{hostName("news-name", "news", "n"), hostName("shop-name", "shop", "s")},
		change: func(o *snapshot.Objects) { specOf(o, "news-name").NetworkName.Name = "s" }, refused: "news-name:NameInUse",
	},
	"private address that comes to the same node": {
		has:    []*v1alpha1.Resource{ownedBy(boxed("news-box", "news", privateBox), "b"), ownedBy(boxed("shop-box", "shop", privateBox), "a")},
		change: func(o *snapshot.Objects) { specOf(o, "news-box").PossibleOwners = nil }, refused: "news-box:AddressInUse",
	},
	"disk of another": {adds: []*v1alpha1.Resource{disk("disk2", "news", "/array/disk-1.img")}, refused: "disk2:DiskInUse"},
	"device of a container": {
		has:  []*v1alpha1.Resource{boxed("shop-box", "shop", v1alpha1.Container{Devices: []string{"/array/raw"}})},
		adds: []*v1alpha1.Resource{disk("disk2", "news", "/array/raw")}, refused: "disk2:DiskInUse",
	},
	"disk of the witness": {adds: []*v1alpha1.Resource{disk("disk2", "news", "/array/w")}, change: func(o *snapshot.Objects) {
		o.Quorum = &v1alpha1.QuorumConfig{Spec: v1alpha1.QuorumConfigSpec{Witness: &v1alpha1.Witness{Disk: &v1alpha1.DiskWitness{Device: "/array/w"}}}}
	}, refused: "disk2:DiskInUse"},
	"claims ahead from a namespace that is not allowed": {
		adds: []*v1alpha1.Resource{address("ip2", "shop", "10.77.2.9/24"), disk("disk2", "shop", "/array/9")},
		change: func(o *snapshot.Objects) {
			specOf(o, "disk2").LoopbackDisk.MountPath = "/srv/quorate/outside"
			addOutsiders(o, address("i", "outside", "10.77.2.9/24"), disk("d", "outside", "/array/9"))
		},
		blocked: "outside",
	},
	"container without its disk, with one alternative absent": {
		adds: []*v1alpha1.Resource{boxed("box", "shop", v1alpha1.Container{Mounts: []v1alpha1.ContainerMount{{Disk: "shop-disk"}}})},
		change: func(o *snapshot.Objects) {
			specOf(o, "box").DependsOn = []v1alpha1.Dependency{{AnyOf: []string{"ghost", "shop-ip"}}}
		},
		refused: "box:Invalid",
	},
	"nested mount path":                         {change: func(o *snapshot.Objects) { specOf(o, "news-disk").LoopbackDisk.MountPath = "/srv/quorate/shop/x" }, refused: "news-disk:PathInUse"},
	"path below that of an exclusive namespace": {change: laxNews, refused: "news-disk:PathInUse"},
	"accepted overlap while the older group moves": {change: func(o *snapshot.Objects) {
		laxNews(o)
		o.Resources[3].Status.Accepted.Spec, o.Resources[0].Status.State = o.Resources[3].Spec, v1alpha1.ResourceOffline
	}},
	"sibling brings a private address to the same node": {
		has: []*v1alpha1.Resource{
			boxed("news-box", "news", privateBox), ownedBy(app("pin", "news"), "b"), ownedBy(boxed("shop-box", "shop", privateBox), "a"),
		},
		change: func(o *snapshot.Objects) { specOf(o, "pin").PossibleOwners = []string{"a", "b"} }, refused: "pin:AddressInUse",
	},
	"the sibling that kept private addresses apart is deleted": {
		has: []*v1alpha1.Resource{boxed("news-box", "news", privateBox), ownedBy(boxed("shop-box", "shop", privateBox), "a")}, blocked: "news",
	},
	"group depends on an unknown group": {
		change: func(o *snapshot.Objects) { o.Groups[0].Spec.DependsOn = []v1alpha1.GroupReference{{Name: "nwes"}} }, refused: "shop:Invalid",
	},
	"edit of a group whose dependency was deleted": {change: func(o *snapshot.Objects) {
		g, gone := o.Groups[0], []v1alpha1.GroupReference{{Name: "gone"}}
		g.Spec.DependsOn, g.Status.Accepted.Spec.DependsOn, g.Spec.Description = gone, gone, "edited"
	}},
	"nested paths with exclusivePaths": {
		adds: []*v1alpha1.Resource{boxed("box", "news", v1alpha1.Container{Mounts: []v1alpha1.ContainerMount{{HostPath: "/srv/quorate/shop"}}})},
		change: func(o *snapshot.Objects) {
			specOf(o, "news-disk").LoopbackDisk.MountPath, o.Cluster.Spec.AllowedResourceTypes[0].ExclusivePaths = "/srv/quorate/shop/x", true
		},
		refused: "box:PathInUse news-disk:PathInUse",
	},
}

func TestResolve(t *testing.T) {
	for name, tc := range resolveCases {
		t.Run(name, func(t *testing.T) {
			o := running(tc.has...)
			for _, r := range tc.adds {
				o.Resources = append(o.Resources, r.DeepCopy())
			}
			if tc.change != nil {
				tc.change(o)
			}
			o.Sort()
			for _, when := range []string{"at first", "after the verdict is recorded"} {
				v := Resolve(o)
				if refused, blocked := outcome(v, o); refused != tc.refused || blocked != tc.blocked {
					t.Errorf("%s: refused %q, blocked %q; want %q, %q", when, refused, blocked, tc.refused, tc.blocked)
				}
				for _, r := range o.Resources {
					r.Status.Accepted = v.AcceptedResource(o, r)
				}
				for _, g := range o.Groups {
					g.Status.Accepted = v.AcceptedGroup(g)
				}
			}
		})
	}
}

func outcome(v *Resolution, o *snapshot.Objects) (refused, blocked string) {
	var changes, groups []string
	for _, f := range v.Refused() {
		changes = append(changes, f.Name+":"+f.Reason)
	}
	for key := range v.Findings.InvalidGroups(v.Objects(o)) {
		groups = append(groups, key.Name)
	}
	slices.Sort(changes)
	slices.Sort(groups)
	return strings.Join(changes, " "), strings.Join(groups, " ")
}

func TestOfflineAppliesWhileAnEditIsRefused(t *testing.T) {
	o := running()
	g, r := o.Groups[0], o.Resources[1]
	g.Spec.DecodeError, g.Spec.DesiredState, g.Spec.Maintenance = "spec.x: y", v1alpha1.DesiredOffline, true
	r.Spec.IPAddress.Network, r.Spec.DesiredState = "lna", v1alpha1.DesiredOffline
	v := Resolve(o)
	if got := v.Group(g).Spec; got.DecodeError != "" || got.DesiredState != v1alpha1.DesiredOffline || !got.Maintenance {
		t.Errorf("group: %+v", got)
	}
	if got := v.AcceptedResource(o, r).Spec; got.IPAddress.Network != "lan" || got.DesiredState != v1alpha1.DesiredOffline {
		t.Errorf("resource: %+v", got)
	}
}

func TestMountOptions(t *testing.T) {
	for options, want := range map[string]bool{
		"nosuid": true, "nosuid noatime commit=5": true, "": false, "nosuid suid": false, "nosuid errors=panic": false,
		"nosuid commit=5,errors=panic": false, "nosuid journal_path=/dev/sda": false,
	} {
		o := good()
		o.Resources[0].Spec.LoopbackDisk.Options = strings.Fields(options)
		if !AllowedBy(o.Cluster)(o.Resources[0]) {
			t.Errorf("%q is refused without a restriction", options)
		}
		e := &o.Cluster.Spec.AllowedResourceTypes[0]
		e.MountOptions, e.RequiredMountOptions = []string{"noatime", "commit=*", "suid"}, []string{"nosuid"}
		if got := AllowedBy(o.Cluster)(o.Resources[0]); got != want {
			t.Errorf("%q: allowed = %v, want %v", options, got, want)
		}
	}
}
