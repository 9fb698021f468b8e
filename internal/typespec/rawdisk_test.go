package typespec

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/version"
)

func TestRawDiskOf(t *testing.T) {
	for _, c := range []struct {
		spec   string
		want   RawDisk
		level4 bool
	}{
		{spec: `{"loopbackDisk":{"file":"/lun/a"}}`, want: RawDisk{Path: "/lun/a", File: true}, level4: true},
		{spec: `{"physicalDisk":{"device":"/dev/sdb"}}`, want: RawDisk{Path: "/dev/sdb"}},
		{
			spec: `{"physicalDisk":{"device":"/dev/sdb","lvm":{"volumeGroup":"a-b","logicalVolume":"c"}}}`,
			want: RawDisk{Path: "/dev/mapper/a--b-c"},
		},
		{spec: `{"replicatedDisk":{"device":"/dev/sdb","minor":7}}`, want: RawDisk{Path: "/dev/drbd7"}},
		{
			spec: `{"replicatedDisk":{"device":"/dev/sdb","minor":7,"reserveLastMiB":true}}`,
			want: RawDisk{Path: "/dev/drbd7", Reserved: 1 << 20}, level4: true,
		},
		{spec: `{"loopbackDisk":{"file":"/lun/a","mountPath":"/srv"}}`},
		{spec: `{"physicalDisk":{"device":"/dev/sdb","sharedWriters":true}}`},
		{spec: `{"ipAddress":{}}`},
	} {
		var spec v1alpha1.ResourceSpec
		if err := json.Unmarshal([]byte(c.spec), &spec); err != nil {
			t.Fatal(err)
		}
		if got, raw := RawDiskOf(&spec); got != c.want || raw != (c.want.Path != "") {
			t.Errorf("%s: got %+v, %v; want %+v", c.spec, got, raw, c.want)
		}
		gated := slices.ContainsFunc(Describe(&spec).Gates, func(g Gate) bool { return g.Level == version.Level4 })
		if gated != c.level4 {
			t.Errorf("%s: needs level 4: %v, want %v", c.spec, gated, c.level4)
		}
	}
}
