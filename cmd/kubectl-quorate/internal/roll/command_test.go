package roll

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestBadInput(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	for line, want := range map[string]string{
		"":                     "after --",
		"node-a -- true":       "after --",
		"-- echo reboot":       "add --reboot",
		"-- no-such-program":   "not found",
		"--force -- true":      "requires --continue",
		"--abort --dry-run":    "cannot be combined",
		"--timeout 0 -- true":  "must be positive",
		"--settle -1s -- true": "negative",
	} {
		if got := clitest.Run(t, Commands, "roll "+line); got.Code != 1 || !strings.Contains(got.Printed, want) {
			t.Errorf("%q: got %+v, want %q", line, got, want)
		}
	}
}

func TestHostCommand(t *testing.T) {
	s := newScene(t)
	n := s.Node(first)
	n.Spec.HostName, n.Spec.Addresses = "one.example.org", []v1alpha1.NodeAddress{{Network: "hb", Address: "192.0.2.1"}, {Network: "lan", Address: "10.0.0.1"}}
	var out strings.Builder
	h := hostCommand{words: []string{"sh", "-c", "echo {node} {address} $QUORATE_HOST; exit 255"}, stdout: &out}
	if err := h.run(t.Context(), s.Objects, n); !errors.Is(err, errDisconnected) || out.String() != "node-01 10.0.0.1 one.example.org\n" {
		t.Errorf("printed %q with error %v", &out, err)
	}
	for _, n.Spec.HostName = range []string{"a;b", "-v", "{node}"} {
		if args, _, err := h.expand(s.Objects, n); err == nil {
			t.Errorf("accepted %q", args)
		}
	}
}

var sampleRecord = record{
	Version: 1, Holder: "admin", Reboot: true, Pending: []string{"b"},
	Current: &turn{Node: "a", Phase: running, Availability: v1alpha1.AvailabilityPaused, BootID: "1", Interrupted: []string{"demo/shop"}},
}

func TestFrozenRecord(t *testing.T) {
	write := func() ([]byte, error) {
		full, current := sampleRecord, *sampleRecord.Current
		current.NodeID = 1
		full.Current = &current
		return []byte(full.encode()), nil
	}
	frozen.Each(t, "cli/roll-record.json", write, func(t *testing.T, s frozen.Sample) {
		got, err := decodeRecord(string(s.Bytes))
		if err != nil || got.Current == nil {
			t.Fatalf("got %+v, %v", got, err)
		}
		frozen.WantValues(t, s, got)

		got.Current.NodeID = 0 // older samples lack it
		if !reflect.DeepEqual(got, sampleRecord) {
			t.Errorf("got %+v", got)
		}
	})
}

func FuzzRecord(f *testing.F) {
	for _, seed := range []string{sampleRecord.encode(), "null", `{"version":2}`, `{"version":1,"current":{}}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := decodeRecord(text)
		if err != nil || r.encode() == "" {
			return
		}
		if again, err := decodeRecord(r.encode()); err != nil || again.encode() != r.encode() {
			t.Errorf("%s became %s, %v", r.encode(), again.encode(), err)
		}
	})
}

func TestAPIHostIsLast(t *testing.T) {
	s, nodes := newScene(t), []string{first, second, third}
	if got := apiHostLast(s.Objects, nodes, second); !reflect.DeepEqual(got, []string{first, third, second}) {
		t.Errorf("with a server on %s: %q", second, got)
	}
	g := s.Groups[0]
	g.Namespace, g.Labels = v1alpha1.SystemNamespace, map[string]string{snapshot.ControlPlaneLabel: s.Objects.Name}
	if got := apiHostLast(s.Objects, nodes, second); !reflect.DeepEqual(got, []string{second, third, first}) {
		t.Errorf("with the control plane on %s: %q", first, got)
	}
}
