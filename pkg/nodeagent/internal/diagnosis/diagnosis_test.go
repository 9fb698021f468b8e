package diagnosis

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"math/big"
	"net/netip"
	"strconv"
	"testing"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

const day = 24 * time.Hour

var start = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func TestExpiryNotice(t *testing.T) {
	for name, tc := range map[string]struct {
		lifetime, left time.Duration
		want           bool
	}{
		"a year, 31 days left":   {365 * day, 31 * day, false},
		"a year, 29 days left":   {365 * day, 29 * day, true},
		"expired":                {365 * day, -day, true},
		"a day, due for renewal": {day, 8 * time.Hour, false},
		"a day, not renewed":     {day, 4 * time.Hour, true},
	} {
		problems := state.NewProblems(func() {})
		certificate := &x509.Certificate{NotBefore: start, NotAfter: start.Add(tc.lifetime)}
		NewCertificates(CertificatesConfig{
			Own: func() *x509.Certificate { return certificate }, Settings: func() *state.Settings { return nil },
			Now: func() time.Time { return certificate.NotAfter.Add(-tc.left) }, Problems: problems, OnChange: func() {},
		})
		if got := problems.List(); (len(got) == 1) != tc.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestWitnessCertificate(t *testing.T) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: start.Add(-360 * day), NotAfter: start.Add(5 * day)}
	der, err := x509.CreateCertificate(nil, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	data := base64.StdEncoding.EncodeToString(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	kubeconfig := `{apiVersion: v1, kind: Config, current-context: w, contexts: [{name: w, context: {user: u}}], ` +
		`users: [{name: u, user: {client-certificate-data: "` + data + `"}}]}`
	problems := state.NewProblems(func() {})
	c := NewCertificates(CertificatesConfig{
		Own: func() *x509.Certificate { return nil }, Now: func() time.Time { return start }, Problems: problems, OnChange: func() {},
		Settings: func() *state.Settings {
			return &state.Settings{Witness: &state.WitnessSettings{Kubeconfig: []byte("---\n" + kubeconfig)}}
		},
	})
	own, witness := c.Expiries()
	if list := problems.List(); own != nil || witness == nil || !witness.Time.Equal(template.NotAfter) || len(list) != 1 || list[0].Object != "witness" {
		t.Errorf("expiries %v and %v, problems %v", own, witness, list)
	}
}

// world is an API server in which node b, with address 10.0.0.2, is a member of the view that node a has published.
type world struct {
	apicache.Cache
	a, b     v1alpha1.Node
	here     string
	renewals int
	reports  []*v1alpha1.DuplicateAgent
	now      time.Time
	identity *Identity
}

func newWorld(here string) *world {
	w := &world{here: here, now: start}
	w.a.Status.Agent = &v1alpha1.AgentStatus{View: &v1alpha1.AgentView{Quorate: true, Members: []v1alpha1.AgentViewMember{{ID: 1}, {ID: 2}}}}
	w.b.Name, w.b.Status.ID, w.b.Spec.Addresses = "b", 2, []v1alpha1.NodeAddress{{Address: "10.0.0.2"}}
	w.identity = NewIdentity(IdentityConfig{
		Log: logr.Discard(), NodeName: "b", API: w, Snapshot: func() *state.Snapshot { return &state.Snapshot{} }, Problems: state.NewProblems(func() {}),
		Addresses: func() ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr(w.here)}, nil },
	})
	return w
}

func (w *world) Get(kube.Object, kube.Key) (kube.Object, error) { return &w.b, nil }
func (w *world) List(kube.Object) ([]kube.Object, error)        { return []kube.Object{&w.a, &w.b}, nil }
func (w *world) ServerTime() time.Time                          { return w.now }
func (w *world) UncheckedReader() *apicache.Reader {
	return &apicache.Reader{Cache: w, Server: leaseVersion(w.renewals)}
}

func (w *world) ReportDuplicate(_ context.Context, report *v1alpha1.DuplicateAgent) error {
	w.reports = append(w.reports, report)
	return nil
}

type leaseVersion int

func (v leaseVersion) Get(_ context.Context, _ kube.Key, into kube.Object) error {
	into.SetResourceVersion(strconv.Itoa(int(v)))
	return nil
}

// pass lets seconds pass, in which the reporter renews its Lease or not.
func (w *world) pass(t *testing.T, seconds int, renewing bool) {
	for range seconds {
		if w.now = w.now.Add(time.Second); renewing {
			w.renewals++
		}
		w.identity.step(t.Context(), w.now)
	}
}

func (w *world) dropFromView() { w.a.Status.Agent.View.Members = []v1alpha1.AgentViewMember{{ID: 1}} }

func (w *world) want(t *testing.T, when string, doubt, duplicate bool) {
	t.Helper()
	if w.identity.InDoubt() != doubt || w.identity.IsDuplicate() != duplicate {
		t.Errorf("%s: in doubt %v, duplicate %v", when, w.identity.InDoubt(), w.identity.IsDuplicate())
	}
}

func TestClone(t *testing.T) {
	w := newWorld("10.0.0.9")
	w.want(t, "before the first step", true, false)
	w.pass(t, 70, true)
	w.want(t, "while the node is up", true, true)
	if len(w.reports) != 2 || w.reports[0].Addresses[0] != w.here {
		t.Errorf("reports: %v", w.reports)
	}
	w.dropFromView()
	w.pass(t, 30, true)
	w.want(t, "while the real host is down", true, true)
	w.b.Spec.Addresses[0].Address = w.here
	w.pass(t, 1, true)
	w.want(t, "after the Node got this host's address", false, false)
}

func TestRealHostIsNoClone(t *testing.T) {
	w := newWorld("10.0.0.2")
	w.pass(t, 30, true)
	w.want(t, "with its address", false, false)

	w = newWorld("10.0.0.9")
	w.pass(t, 3, true)
	w.dropFromView()
	w.pass(t, 30, true)
	w.want(t, "after losing its address and leaving the view", false, false)

	w = newWorld("10.0.0.9")
	w.pass(t, 30, false)
	w.want(t, "after all hosts got new addresses", false, false)
	w.pass(t, 2, true)
	w.want(t, "when the Lease is renewed just before a new view arrives", true, false)
}
