package validation

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestCheckpoints(t *testing.T) {
	allow := func(o *snapshot.Objects, roots ...string) {
		o.Cluster.Spec.AllowedResourceTypes[0].CheckpointRoots = roots
	}
	for name, c := range map[string]struct {
		path   string
		change func(*snapshot.Objects)
		want   string
	}{
		"a root":        {path: "/etc/news"},
		"below a root":  {path: "/etc/news/conf"},
		"a similar one": {path: "/etc/newsletter", want: "checkpointRoots"},
		"no permission": {path: "/etc/news", change: func(o *snapshot.Objects) { allow(o) }, want: "checkpointRoots"},
		"on a disk":     {path: "/srv/quorate", change: func(o *snapshot.Objects) { allow(o, "/srv") }, want: "mount path"},
		"level 1":       {path: "/etc/news", change: func(o *snapshot.Objects) { o.Cluster.Status.FunctionalLevel = 1 }, want: "functional level 2"},
		"load balanced": {path: "/etc/news", change: func(o *snapshot.Objects) { shareOut(o, "news-app") }, want: "LoadBalanced"},
		"named twice": {path: "/etc/news", want: "only one resource", change: func(o *snapshot.Objects) {
			other := app("first", "shop")
			other.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/news/conf"}}
			other.Status.Accepted = &v1alpha1.AcceptedResource{Spec: other.Spec}
			o.Resources = append(o.Resources, other)
		}},
	} {
		// A path that an earlier manager has accepted is never refused, but agents must leave it alone.
		for _, accepted := range []bool{false, true} {
			o := good()
			r := o.Resources[5]
			r.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: c.path}}
			if allow(o, "/etc/news"); c.change != nil {
				c.change(o)
			}
			if accepted {
				accept(o.Resources...)
			}
			found := Check(o).All()
			if len(found) != min(1, len(c.want)) || c.want != "" && (!strings.Contains(found[0].Text(), c.want) || found[0].Warning != accepted) {
				t.Errorf("%s, accepted %v: found %+v, want %q", name, accepted, found, c.want)
			}
			if why := InactiveCheckpoints(o, r); (why == "") != (c.want == "") || !strings.Contains(why, c.want) {
				t.Errorf("%s, accepted %v: inactive because %q, want %q", name, accepted, why, c.want)
			}
		}
	}
}
