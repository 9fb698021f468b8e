package preflight

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/storagetest"
	"github.com/quorate/quorate/internal/storagetest/probe"
	"github.com/quorate/quorate/internal/storagetest/probe/probetest"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/assessment"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/version"
)

var networks = []v1alpha1.ClusterNetwork{
	{Name: "lan", Role: v1alpha1.NetworkInternalAndClient, CIDRs: []string{"127.0.0.0/8"}},
}

// onWrite is a writer that calls a function.
type onWrite func(string)

func (f onWrite) Write(p []byte) (int, error) {
	f(string(p))
	return len(p), nil
}

// site is servers on loopback addresses that share a disk. The first one leads.
type site struct {
	disk    *probetest.Array
	servers []*Server
	// edit changes the Node that a server reports.
	edit func(*v1alpha1.Node)
	// onProgress gets the leader's output, and interrupts the command of each server.
	onProgress func(line string, interrupts []context.CancelFunc)
}

type outcome struct {
	report *assessment.Report
	err    error
}

func newSite(t *testing.T, names ...string) *site {
	free, err := net.Listen("tcp", "127.0.43.1:0")
	if err != nil {
		t.Fatal(err)
	}
	free.Close()
	s := &site{disk: probetest.New(), edit: func(*v1alpha1.Node) {}, onProgress: func(string, []context.CancelFunc) {}}
	for i, name := range names {
		address := fmt.Sprint("127.0.43.", i+1)
		s.servers = append(s.servers, &Server{
			Name: name, Port: free.Addr().(*net.TCPAddr).Port, Device: "/dev/test", Progress: io.Discard, bind: address,
			Open: func(_ string, run int32, node model.NodeID) (*probe.Disk, error) { return s.disk.Open(run, node), nil },
			Describe: func([]v1alpha1.ClusterNetwork, []v1alpha1.Node) *v1alpha1.Node {
				n := &v1alpha1.Node{}
				n.Name = name
				n.Spec.Addresses = []v1alpha1.NodeAddress{{Network: "lan", Address: address}}
				n.Status.Agent = &v1alpha1.AgentStatus{
					Version: version.Version, Host: &v1alpha1.AgentHost{Kernel: "6.1"},
					Interfaces: []v1alpha1.AgentInterface{{Network: "lan", MTU: 1500}},
				}
				s.edit(n)
				return n
			},
		})
	}
	return s
}

// run starts the other servers with the command that the leader prints, and returns what each command returns.
func (s *site) run(t *testing.T) []outcome {
	outcomes := make([]outcome, len(s.servers))
	contexts := make([]context.Context, len(s.servers))
	interrupts := make([]context.CancelFunc, len(s.servers))
	for i := range s.servers {
		contexts[i], interrupts[i] = context.WithTimeout(t.Context(), time.Minute)
	}
	var others sync.WaitGroup
	s.servers[0].Progress = onWrite(func(text string) {
		s.onProgress(text, interrupts)
		if _, command, found := strings.Cut(text, "quorate preflight "); found {
			args := strings.Fields(command)
			for i := 1; i < len(s.servers); i++ {
				others.Go(func() { outcomes[i].report, outcomes[i].err = s.servers[i].Join(contexts[i], args[0], args[1]) })
			}
		}
	})
	outcomes[0].report, outcomes[0].err = s.servers[0].Lead(contexts[0], len(s.servers), networks)
	others.Wait()
	return outcomes
}

func (o outcome) want(t *testing.T, result v1alpha1.ValidationResult, texts ...string) {
	t.Helper()
	if o.err != nil {
		t.Fatal(o.err)
	}
	all := fmt.Sprint(o.report.Findings)
	if o.report.Result != result {
		t.Errorf("got %s, want %s: %s", o.report.Result, result, all)
	}
	for _, text := range texts {
		if !strings.Contains(all, text) {
			t.Errorf("no %q in %s", text, all)
		}
	}
}

func TestEveryServerGetsTheReport(t *testing.T) {
	s := newSite(t, "a", "b", "c")
	for _, o := range s.run(t) {
		o.want(t, v1alpha1.ValidationWarning, "only network lan", "Links Pass", "Takeover c to b Pass")
		o.want(t, v1alpha1.ValidationWarning, applicable...)
		if o.report.Warnings != 1 {
			t.Errorf("got %+v", o.report)
		}
	}
	if !s.disk.Pristine() {
		t.Error("the disk was not restored")
	}
}

func TestDifferencesAreFound(t *testing.T) {
	s := newSite(t, "a", "b", "c")
	s.servers[1].Findings = []assessment.Finding{{Result: v1alpha1.ValidationFail, Message: "no systemd"}}
	s.servers[1].Device = ""
	s.edit = func(n *v1alpha1.Node) {
		switch n.Name {
		case "b":
			n.Status.Agent.Host.Kernel = "6.12"
			n.Status.Agent.Interfaces[0].MTU = 9000
		case "c":
			n.Spec.Addresses = nil
		}
	}
	s.run(t)[0].want(t, v1alpha1.ValidationFail,
		"no systemd", "6.12 on b", "9000 on b", "a and c have no network in common", "b: its command has no --storage")
}

func TestUnreachableAddress(t *testing.T) {
	s := newSite(t, "a", "b")
	s.edit = func(n *v1alpha1.Node) {
		if n.Name == "b" {
			n.Spec.Addresses[0].Address = "127.0.43.9"
		}
	}
	s.run(t)[0].want(t, v1alpha1.ValidationFail, "a does not reach b (127.0.43.9) on TCP and UDP port")
}

func TestDiskWithDataIsNotTouched(t *testing.T) {
	s := newSite(t, "a", "b")
	s.disk.Put(0, []byte("data"))
	s.run(t)[0].want(t, v1alpha1.ValidationFail, "a: /dev/test is not blank", "b: /dev/test is not blank")

	// A leader that skips or ignores the inspection achieves nothing.
	for _, step := range []storagetest.Step{storagetest.Reserve, storagetest.Inspect, storagetest.Reserve} {
		got := s.servers[1].step(t.Context(), &stepRequest{Run: 1, Node: 2, Step: step})
		if got.Result == v1alpha1.ValidationPass {
			t.Errorf("%s has passed", step)
		}
	}
	s.disk.Put(0, nil)
	if !s.disk.Pristine() {
		t.Error("the disk has keys or a marker")
	}
}

func TestInterruptRestoresTheDisk(t *testing.T) {
	for victim, name := range []string{"leader", "other server"} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, "a", "b")
			s.onProgress = func(line string, interrupts []context.CancelFunc) {
				if strings.Contains(line, "b preempts the holder") {
					interrupts[victim]()
				}
			}
			s.run(t)[0].want(t, v1alpha1.ValidationUnknown)
			if !s.disk.Pristine() {
				t.Error("the disk was not restored")
			}
		})
	}
}

func TestSameName(t *testing.T) {
	outcomes := newSite(t, "a", "a").run(t)
	if !strings.Contains(fmt.Sprint(outcomes[0].err), "two servers are named a") || outcomes[1].err == nil {
		t.Errorf("got %v", outcomes)
	}
}

func TestBadInvitation(t *testing.T) {
	token := strings.Repeat("A", 26)
	for arguments, want := range map[[2]string]string{
		{"127.0.43.1", strings.Repeat("B", 26)}: "another token",
		{"127.0.43.1", "AAA"}:                   "the token is malformed",
		{"node-a", token}:                       "is not an IP address",
		{"127.0.43.9", token}:                   "check that the command still runs there",
	} {
		s := newSite(t, "a", "b")
		if _, err := s.servers[0].listen(t.Context(), secret(token), nil); err != nil {
			t.Fatal(err)
		}
		if _, err := s.servers[1].Join(t.Context(), arguments[0], arguments[1]); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", arguments, err, want)
		}
	}
}

func TestFrozenMessages(t *testing.T) {
	frozen.JSON[hello](t, "wire/preflight-hello.json")
	frozen.JSON[request](t, "wire/preflight-request.json")
	frozen.JSON[response](t, "wire/preflight-response.json")
	frozen.Unchanged(t, "wire/preflight-key.json", secret("TOKEN").derive("key"))
}
