package validation

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

// written returns a resource of the group shop with a spec in YAML.
func written(t *testing.T, name, spec string) *v1alpha1.Resource {
	t.Helper()
	r := &v1alpha1.Resource{ObjectMeta: meta(name), Spec: v1alpha1.ResourceSpec{GroupName: "shop"}}
	if err := yaml.UnmarshalStrict([]byte("{"+spec+"}"), &r.Spec); err != nil {
		t.Fatal(err)
	}
	r.Spec.Type = typespec.TypeOf(&r.Spec).Name
	return r
}

func permissive(resources ...*v1alpha1.Resource) *snapshot.Objects {
	o := good()
	o.Cluster.Status.FunctionalLevel = version.Level3
	o.Cluster.Spec.AllowedResourceTypes[0].MountRoots = []string{"/"}
	o.Cluster.Spec.AllowedResourceTypes[0].CheckpointRoots = []string{"/"}
	o.Cluster.Spec.AllowedResourceTypes[0].ContainerClusterSupport = true
	o.Resources = resources
	return o
}

func accept(resources ...*v1alpha1.Resource) {
	for _, r := range resources {
		r.Status.Accepted = &v1alpha1.AcceptedResource{Spec: *r.Spec.DeepCopy()}
	}
}

func TestOverlappingClaims(t *testing.T) {
	const (
		other    = "groupName: news, "
		mount    = "loopbackDisk: {file: /array/1, mountPath: /srv/x}"
		mount2   = "loopbackDisk: {file: /array/2, mountPath: /srv/x}"
		nested   = "loopbackDisk: {file: /array/2, mountPath: /srv/x/y}"
		database = "postgreSQL: {dataDirectory: /srv/x/db, port: 7789}"
		drbd     = "possibleOwners: [a, b], replicatedDisk: {device: /array/3, minor: 1, port: 7789}"
		viewer   = "container: {mounts: [{hostPath: /srv/x}]}"
		unit     = "genericService: {unit: a.service}"
		saved    = "genericService: {unit: a.service}, checkpoints: [{path: /srv/x/conf}]"
	)
	node := func(address, subPath string) string {
		return "possibleOwners: [a], container: {clusterSupport: true, network: Bridged, address: 10.77.2." + address + "/24, " +
			"mounts: [{hostPath: /srv/x, subPath: " + subPath + ", path: /var/lib/quorate}]}"
	}
	for name, tc := range map[string]struct{ first, second, reason string }{
		"one unit":                        {unit, other + unit, "NameInUse"},
		"one unit in a group":             {unit, unit, "NameInUse"},
		"one unit on different nodes":     {"possibleOwners: [a], " + unit, other + "possibleOwners: [b], " + unit, ""},
		"one mount path":                  {mount, other + mount2, "PathInUse"},
		"one mount path in a group":       {mount, mount2, "PathInUse"},
		"nested mounts":                   {mount, other + nested, "PathInUse"},
		"nested mounts in a group":        {mount, nested, ""},
		"mounts on different nodes":       {"possibleOwners: [a], " + mount, other + "possibleOwners: [b], " + mount2, ""},
		"database on a disk":              {mount, database, "PathInUse"},
		"database on DRBD's port":         {drbd, other + database, "AddressInUse"},
		"DRBD on a database's port":       {database, other + drbd, "AddressInUse"},
		"databases on different nodes":    {"possibleOwners: [a], " + database, other + "possibleOwners: [b], " + database, ""},
		"container on its group's disk":   {mount, viewer, ""},
		"container on another's disk":     {mount, other + viewer, "PathInUse"},
		"containers share a directory":    {viewer, other + viewer, ""},
		"checkpoint of its own container": {viewer, saved, ""},
		"checkpoint of another's state":   {node("50", "conf"), other + saved, "PathInUse"},
		"disk over a checkpoint":          {saved, other + mount, "PathInUse"},
		"one state for two agents":        {node("50", "one"), other + node("51", "one"), "PathInUse"},
		"a state for each agent":          {node("50", "one"), other + node("51", "two"), ""},
	} {
		// The accepted resource wins although its name sorts last.
		first, second := written(t, "old", tc.first), written(t, "new", tc.second)
		accept(first)
		found := Check(permissive(first, second)).All()
		if tc.reason == "" {
			if len(found) > 0 {
				t.Errorf("%s: %v", name, found)
			}
			continue
		}
		if len(found) != 1 || found[0].Warning || found[0].Name != "new" || found[0].Reason != tc.reason || !strings.Contains(found[0].Message, "demo/old") {
			t.Errorf("%s: got %v, want %s", name, found, tc.reason)
		}
		accept(second)
		if found = Check(permissive(first, second)).All(); len(found) != 1 || !found[0].Warning {
			t.Errorf("%s, both accepted: got %v, want a warning", name, found)
		}
	}
}

func TestClaimsOfTheAgent(t *testing.T) {
	for spec, want := range map[string]string{
		"genericService: {unit: a.service}, checkpoints: [{path: /var/lib/quorate}]":       "each host's agent",
		"genericService: {unit: a.service}, checkpoints: [{path: /etc/quorate/agent.env}]": "each host's agent",
		"loopbackDisk: {file: /array/1, mountPath: /var/lib}":                              "each host's agent",
		"postgreSQL: {dataDirectory: /srv/db, port: 3343}":                                 "heartbeat.port",
	} {
		r := written(t, "new", spec)
		o := permissive(r)
		if f, bad := FirstError(Check(o).All()); !bad || !strings.Contains(f.Message, want) {
			t.Errorf("%s: got %v", spec, f)
		}
		accept(r)
		if inactive := InactiveCheckpoints(o, r) != ""; inactive != (len(r.Spec.Checkpoints) > 0) {
			t.Errorf("%s: checkpoints inactive: %t", spec, inactive)
		}
	}
}

func TestPortsOnVirtualIPs(t *testing.T) {
	share := &hostClaim{Claim: typespec.Describe(&written(t, "share", "fileShare: {protocol: NFS}").Spec).Claims[0], by: app("share", "shop")}
	for spec, want := range map[string]bool{"postgreSQL: {port: 2049}": true, "replicatedDisk: {port: 2049}": false} {
		r := written(t, "other", spec)
		claim := typespec.Describe(&r.Spec).Claims[0]
		if got := claim.Port == share.Port && collide(share, &hostClaim{Claim: claim, by: r}); got != want {
			t.Errorf("%s collides with an NFS share: %t", spec, got)
		}
	}
}

func TestGroupsThatCannotMeetShareAMountPath(t *testing.T) {
	pin := ownedBy(app("pin", "news"), "b")
	o := permissive(
		written(t, "one", "possibleOwners: [a], loopbackDisk: {file: /array/1, mountPath: /srv/x}"),
		written(t, "two", "groupName: news, loopbackDisk: {file: /array/2, mountPath: /srv/x}"), pin)
	accept(o.Resources...)
	pin.Spec.PossibleOwners = nil
	if refused := Resolve(o).Refused(); len(refused) != 1 || refused[0].Name != "pin" {
		t.Errorf("an edit lets the groups meet, but refused is %v", refused)
	}
	o.Cluster.Spec.AntiAffinity = v1alpha1.AntiAffinityRequired
	for _, g := range o.Groups {
		g.Spec.AntiAffinityClasses = []string{"db"}
	}
	if found := Check(o).All(); len(found) > 0 {
		t.Errorf("with required anti-affinity: %v", found)
	}
}

func TestHealthProbes(t *testing.T) {
	const tcp, exec = ", health: {isAlive: {tcp: {port: 80}}}", ", health: {isAlive: {exec: {command: [/bin/true]}}}"
	for _, tc := range []struct {
		spec, allowed, want string
		level               int32
	}{
		{spec: "genericService: {}" + tcp, allowed: "GenericService"},
		{spec: "genericService: {}" + tcp, level: version.Level2, allowed: "*", want: "functional level 3"},
		{spec: "postgreSQL: {dataDirectory: /srv/db}" + exec, allowed: "PostgreSQL", want: "runs as root"},
		{spec: "postgreSQL: {dataDirectory: /srv/db}" + exec, allowed: "PostgreSQL GenericApplication"},
		{spec: "container: {}" + exec, allowed: "Container"},
		{spec: "container: {isAlive: {process: {pattern: a}}}", allowed: "*", want: "only a GenericApplication"},
		{spec: "genericApplication: {health: {isAlive: {process: {pattern: (}}}}", allowed: "*", want: "regular expression"},
		{spec: "container: {isAlive: {}}" + tcp, allowed: "*", want: "spec.health and spec.container.isAlive"},
		{spec: "genericApplication: {health: {}}" + tcp, allowed: "*", want: "spec.health and spec.genericApplication.health"},
		{spec: "loopbackDisk: {file: /array/1}" + tcp, allowed: "*", want: "runs no server"},
	} {
		r := written(t, "server", tc.spec)
		o := permissive(r)
		o.Cluster.Spec.AllowedResourceTypes[0].Types = strings.Fields(tc.allowed)
		if tc.level != 0 {
			o.Cluster.Status.FunctionalLevel = tc.level
		}
		found := Check(o).All()
		matches := slices.ContainsFunc(found, func(f Finding) bool { return !f.Warning && strings.Contains(f.Message, tc.want) })
		if matches != (tc.want != "") {
			t.Errorf("%s: got %v, want %q", tc.spec, found, tc.want)
		}
		if AllowedBy(o.Cluster)(r) == (tc.want == "runs as root") {
			t.Errorf("%s: agents and the manager disagree", tc.spec)
		}
	}
}
