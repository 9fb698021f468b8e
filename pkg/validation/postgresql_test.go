package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
	"github.com/quorate/quorate/pkg/version"
)

func TestPostgreSQL(t *testing.T) {
	type spec = v1alpha1.PostgreSQL
	for name, c := range map[string]struct {
		change func(second *spec, o *snapshot.Objects)
		want   string
	}{
		"two servers":       {func(*spec, *snapshot.Objects) {}, ""},
		"outside the roots": {func(s *spec, _ *snapshot.Objects) { s.DataDirectory = "/etc/db" }, "dataDirectory: /etc/db is not under any of the mountRoots"},
		"no durability": {func(s *spec, _ *snapshot.Objects) { s.Parameters = []v1alpha1.NameValue{{Name: "fsync", Value: "off"}} },
			`parameters[0]: cannot set "fsync"`},
		"wrong rule": {func(s *spec, _ *snapshot.Objects) { s.AccessRules = []string{"host all all"} }, "accessRules[0]: write TYPE"},
		"too few owners": {func(s *spec, o *snapshot.Objects) {
			s.MinSynchronousStandbys, o.Resources[len(o.Resources)-1].Spec.PossibleOwners = 1, []string{o.Nodes[0].Name}
		}, "set it to at most 0"},
		"older agents":    {func(s *spec, o *snapshot.Objects) { s.Version, o.Cluster.Status.FunctionalLevel = 18, version.Level2 }, "needs functional level 3"},
		"unknown network": {func(s *spec, _ *snapshot.Objects) { s.Network = "nowhere" }, `has no network "nowhere"`},
		"one port":        {func(s *spec, _ *snapshot.Objects) { s.Port = 0 }, "uses port 5432 on the same hosts"},
		"one directory":   {func(s *spec, _ *snapshot.Objects) { s.DataDirectory = "/local/db1/more" }, "overlaps with the data directory"},
	} {
		o := good()
		o.Cluster.Status.FunctionalLevel = version.Level3
		allowed := &o.Cluster.Spec.AllowedResourceTypes[0]
		allowed.Types, allowed.MountRoots = []string{"*"}, append(allowed.MountRoots, "/local")
		specs := []*spec{{DataDirectory: "/local/db1", Port: 5432}, {DataDirectory: "/local/db2", Port: 5433}}
		for i, name := range []string{"db1", "db2"} {
			g, r := o.Groups[0].DeepCopy(), &v1alpha1.Resource{}
			g.Name, r.Name, r.Namespace = name, name, g.Namespace
			r.Spec.GroupName, r.Spec.Type, r.Spec.PostgreSQL = name, v1alpha1.TypePostgreSQL, specs[i]
			o.Groups, o.Resources = append(o.Groups, g), append(o.Resources, r)
		}
		c.change(specs[1], o)
		found := Check(o).All()
		if (len(found) == 0) != (c.want == "") || c.want != "" && (found[0].Name != "db2" || !strings.Contains(found[0].Text(), c.want)) {
			t.Errorf("%s: found %v, want %q", name, found, c.want)
		}
	}
}
