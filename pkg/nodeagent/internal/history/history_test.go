package history

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/typespec"
)

const unit = `{"genericService":{"unit":"web.service"}}`

func resource(t *testing.T, spec string) *v1alpha1.Resource {
	t.Helper()
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{UID: "uid", Generation: 1}}
	if err := json.Unmarshal([]byte(spec), &r.Spec); err != nil {
		t.Fatal(err)
	}
	return r
}

// play returns the history of the node "here" after the steps. The agent restarts after each one.
func play(t *testing.T, r *v1alpha1.Resource, steps string) *History {
	t.Helper()
	dir := t.TempDir()
	h := Load(logr.Discard(), dir, "here")
	h.Observe(r)
	for i, step := range strings.Fields(steps) {
		now := new(metav1.NewMicroTime(time.Unix(int64(i+1), 0)))
		switch verb, object, _ := strings.Cut(step, ":"); verb {
		case "start":
			r.Status = v1alpha1.ResourceStatus{
				State: v1alpha1.ResourceOnline, Node: object, OnlineSince: now, Epoch: 1, Provisioned: true,
			}
		case "member":
			r.Status.Members = []v1alpha1.ResourceMember{
				{State: v1alpha1.ResourceOnline, Node: object, OnlineSince: now, ObservedGeneration: r.Generation},
			}
		case "stop":
			r.Status.State, r.Status.OnlineSince = v1alpha1.ResourceOffline, nil
		case "edit":
			r.Generation++
			r.Spec.GenericService.Unit = object + ".service"
		case "found", "absent":
			h.Checked(r, verb == "found")
		case "join": // or an upgrade from a release without a history
			h.Retain(nil)
		default:
			t.Fatalf("unknown step %s", step)
		}
		r.Status.ObservedGeneration = r.Generation
		h.Observe(r)
		if _, err := h.saveAfter(0); err != nil {
			t.Fatal(err)
		}
		h = Load(logr.Discard(), dir, "here")
	}
	return h
}

func TestControl(t *testing.T) {
	for steps, want := range map[string]Control{
		"absent":                                              NeverRun,
		"found start:there":                                   Managed,
		"edit:other found start:there stop":                   Managed,
		"start:here stop edit:web":                            Managed,
		"start:here stop edit:cron absent":                    NeverRun,
		"start:here edit:cron absent":                         NeverRun, // in maintenance, the former unit stays Online
		"start:here edit:cron start:there":                    Unchecked,
		"start:here edit:cron start:there absent found":       Managed,
		"start:here edit:cron start:there found absent":       HostOwned,
		"start:here edit:cron found start:there absent":       HostOwned,
		"start:here edit:cron found start:here stop":          Managed,
		"start:here stop edit:cron edit:web absent":           Managed,
		"start:here stop edit:cron edit:web found":            HostOwned,
		"start:there join found absent start:there":           HostOwned,
		"start:there join found start:here start:there found": Managed,
		"start:there edit:web join absent":                    Managed,
		"start:there stop join absent":                        Managed,
		"start:there stop edit:cron join absent":              NeverRun,
		"start:here join":                                     Managed,
		"member:here edit:cron member:there found":            HostOwned,
		"member:here edit:cron member:here":                   Managed,
	} {
		r := resource(t, unit)
		if got := play(t, r, steps).Control(r); got != want {
			t.Errorf("%s: control %d, want %d", steps, got, want)
		}
	}
}

func TestUsedDirectories(t *testing.T) {
	const container = `{"container":{"mounts":[{"disk":"data","subPath":"a"},{"hostPath":"/srv","subPath":"b"}]}}`
	for _, c := range []struct {
		spec, steps string
		want        []string
	}{
		{container, "stop", nil},
		{container, "start:there stop", []string{"data/a"}},
		{container, "start:here start:there", []string{"data/a", "/srv/b"}},
		{`{"fileShare":{"path":"/srv/a/docs"}}`, "start:there stop join", []string{"/srv/a/docs"}},
		{`{"replicatedDisk":{"mountPath":"/srv/a"}}`, "start:there", []string{"/srv/a"}},
	} {
		if got := play(t, resource(t, c.spec), c.steps).UsedDirectories("uid"); !slices.Equal(got, c.want) {
			t.Errorf("%s after %s: %q, want %q", c.spec, c.steps, got, c.want)
		}
	}
}

func TestFrozenHistory(t *testing.T) {
	frozen.Versioned[file](t, "state/history.json", format)
	var objects []string
	for _, spec := range []string{
		unit,
		`{"ipAddress":{"address":"10.0.0.9/24"}}`,
		`{"networkLoadBalancer":{"clusterIP":"10.0.0.9/24"}}`,
		`{"ocf":{"provider":"a","agent":"x"}}`,
		`{"ocf":{"provider":"b","agent":"x"}}`,
		`{"custom":{"driver":"x","parameters":[{"name":"port","value":"1"}]}}`,
		`{"custom":{"driver":"x","parameters":[{"name":"port","value":"2"}]}}`,
		`{"loopbackDisk":{"file":"/a.img","mountPath":"/srv/a"}}`,
		`{"physicalDisk":{"device":"/dev/sdb","lvm":{"volumeGroup":"g","logicalVolume":"a"}}}`,
		`{"physicalDisk":{"device":"/dev/sdb","lvm":{"volumeGroup":"g","logicalVolume":"b"}}}`,
	} {
		object := typespec.Describe(&resource(t, spec).Spec).HostObject()
		if slices.Contains(objects, object) {
			t.Errorf("%s is taken for another object", spec)
		}
		objects = append(objects, object)
	}
	frozen.Unchanged(t, "state/history-objects.json", objects)
}

// FuzzLoad requires that the agent learns what it runs, whatever the file holds.
func FuzzLoad(f *testing.F) {
	for _, seed := range []string{"", "null", `{"format":2}`, `{"resources":{"uid":null}}`, `{"resources":{"uid":{"ran`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, fileName), raw, 0o600); err != nil {
			t.Fatal(err)
		}
		h, r := Load(logr.Discard(), dir, "here"), resource(t, unit)
		r.Status = v1alpha1.ResourceStatus{
			State: v1alpha1.ResourceOnline, Node: "here", ObservedGeneration: 1, OnlineSince: new(metav1.NowMicro()),
		}
		if h.Observe(r); h.Control(r) != Managed {
			t.Errorf("control %d", h.Control(r))
		}
	})
}
