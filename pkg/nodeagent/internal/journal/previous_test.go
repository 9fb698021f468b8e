package journal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/timing"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// keptMemory is the file that a memoryDisk's KeepCopy replaces.
type keptMemory struct{ *memoryDisk }

func (d keptMemory) Write(raw []byte) error {
	d.kept = raw
	return nil
}

func previousOf(disk Disk) Disk {
	if file, isReal := disk.(realDisk); isReal {
		return realDisk{state.DiskFile(file.Path() + PreviousSuffix), file.writes}
	}
	return keptMemory{disk.(*memoryDisk)}
}

// showGroups makes the API server show these groups besides the first one. A group's name is the first letter of its UID.
func (n *cluster) showGroups(uids []string) {
	o := *n.objects
	o.Quorum = &v1alpha1.QuorumConfig{}
	o.Quorum.Name = o.Name
	o.Groups = slices.Clone(o.Groups[:1])
	for _, uid := range uids {
		g := &v1alpha1.ResourceGroup{Spec: o.Groups[0].Spec}
		g.Namespace = "demo"
		g.Name = uid[:1]
		g.UID = types.UID(uid)
		o.Groups = append(o.Groups, g)
	}

	n.objects = &o
	for _, s := range n.nodes {
		s.APIChanged()
	}
	n.pass(2 * copyRest)
}

func TestPreviousCopyHasEveryDeletedGroup(t *testing.T) {
	const pause = "pause"
	for name, tc := range map[string]struct {
		steps []string
		want  string
	}{
		"one deletion":                    {[]string{"a b", "a"}, "a b"},
		"a series":                        {[]string{"a b c", "a b", "a", ""}, "a b c"},
		"a new series":                    {[]string{"a b c", "a b", pause, "a"}, "a b"},
		"a creation within a series":      {[]string{"a b", "a", "a c", "a"}, "a b c"},
		"a deletion beside a creation":    {[]string{"a b", "a c"}, "a b"},
		"a group replaced by a namesake":  {[]string{"a", "a2"}, "a"},
		"the namesake is deleted as well": {[]string{"a", "", "a2", ""}, "a"},
		"creations keep the old copy":     {[]string{"a b", "a", pause, "a c", "a c d"}, "a b"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newClusterOn(t, func() Disk { return &memoryDisk{} })
			for _, step := range tc.steps {
				if step == pause {
					n.clock.Advance(timing.DeletionsGap + time.Second)
					continue
				}
				n.showGroups(strings.Fields(step))
			}

			previous, err := DecodeCopy(n.nodes[1].disk.(*memoryDisk).kept)
			if err != nil {
				t.Fatal(err)
			}
			var uids []string
			for _, g := range previous.Groups {
				if g.Name != "shop" {
					uids = append(uids, string(g.UID))
				}
			}
			if got := strings.Join(uids, " "); got != tc.want {
				t.Errorf("the previous copy has the groups %q, want %q", got, tc.want)
			}
		})
	}
}
