package audit

import (
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestEqualCommandLines(t *testing.T) {
	for name, tc := range map[string]struct {
		child bool
		unit  string
		want  Severity
	}{
		"a child of another resource": {child: true},
		"the unit of a resource":      {unit: "managed.service"},
		"another unit":                {unit: "other.service", want: Notice},
		"left behind by the agent":    {unit: "quorate-agent.service", want: Violation},
		"started by hand":             {want: Violation},
	} {
		w := newWorld(t)
		w.addGroup("twin", "/array/2", "/srv/quorate/twin", "10.0.0.102")
		for _, r := range w.of("twin") {
			if r.Spec.IPAddress != nil {
				r.Spec.ResourceParameters = v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{Unit: "managed.service"}}
			}
		}
		w.place("twin", "b", 3)
		host, p := w.hosts["b"], Process{PID: 9, Command: CommandHash([]string{"/bin/web", "shop"}), Unit: tc.unit}
		if tc.child {
			p.Resource = host.Processes[0].Resource
		}
		host.Processes = append(host.Processes, p)
		w.pass(time.Minute)
		var got Severity
		for _, f := range w.found {
			got = f.Severity
		}
		if got != tc.want {
			t.Errorf("%s: got %+v, want %q", name, w.found, tc.want)
		}
	}
}
