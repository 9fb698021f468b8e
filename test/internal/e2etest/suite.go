// Package e2etest is the harness of the tests that run on a lab. A [Suite] starts and stops the lab. [Suite.Begin] gives each test a
// healthy cluster and the live audit; when the test ends, it logs the cluster's state if the test failed, and repairs the lab.
//
//	var bed = &e2etest.Suite{Options: lab.Options{Name: "example"}, Sites: e2etest.Demo}
//
//	func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }
//
//	func TestPowerCut(t *testing.T) {
//		c := bed.Begin(t)
//		c.PowerCut("node-a")
//		c.AwaitOnline("shop", "node-b")
//		c.Host("node-b").Eventually("mountpoint /srv/quorate/shop")
//	}
package e2etest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/testsupport/need"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

// Demo lists the groups of the samples "demo" and "two-node".
var Demo = []beside.Site{beside.Shop, beside.News}

// Suite is a lab that several tests share.
type Suite struct {
	// Bed is set by Main and Up.
	*beside.Bed
	Options lab.Options
	// Samples is the directory of manifests that the lab starts with, as for [Sample]. The default is "demo".
	Samples string
	// SampleFiles replaces Samples with single files, for example a cluster without its groups.
	SampleFiles []string
	// ForeignHosts are hosts of the lab that are not nodes of its cluster. They are left out of Hosts and of the audit.
	ForeignHosts []string
	// Sites are moved to their home nodes when the lab starts, and before each test.
	Sites []beside.Site
	// Timeout limits each test. The default is four minutes. Begin adds [DampingLimit] for its own wait.
	Timeout time.Duration
	// Patience limits each wait. The default is [beside.Recovery].
	Patience time.Duration
	// Prepare runs at the start of each test, before the sites are moved home and the audit starts.
	Prepare func(*Test)
	// OnProgress receives the lab's progress while it starts.
	OnProgress func(lab.Progress)

	// used is set once a test has begun. downAtBegin is what the Nodes showed as down when the latest test began.
	used        bool
	downAtBegin []string
}

// Full reports whether the long tests run.
func Full() bool { return os.Getenv("QUORATE_TEST_FULL") != "" }

// Form is the form of installation of every cluster whose options name none.
func Form() string { return os.Getenv("INSTALL") }

// Long skips the test unless the long tests run.
func Long(t testing.TB) {
	t.Helper()
	if !Full() {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
}

// Sample returns the path of a file or directory below config/samples. An absolute path is returned unchanged.
func Sample(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	dir, _ := os.Getwd()
	for ; len(dir) > 1; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	return filepath.Join(dir, "config", "samples", name)
}

// Main starts the lab, runs the setup steps and the package's tests, and stops the lab. It returns the exit code.
// If QUORATE_KEEP is set, the lab keeps running after a failure.
func (s *Suite) Main(m *testing.M, setup ...func(context.Context) error) (code int) {
	need.Package(need.Cluster)
	defer func() { s.stop(&code) }()
	if err := s.start(setup); err != nil {
		fmt.Fprintln(os.Stderr, "starting the lab:", err)
		return 1
	}
	return m.Run()
}

// Up starts a lab for one test and its subtests.
func Up(t *testing.T, s Suite) *Suite {
	t.Helper()
	s.stopAfter(t)
	beside.Must(t, s.start(nil))
	return &s
}

// UpWithoutCluster starts hosts for a test that installs the agents itself, or needs none. There is nothing to wait for or to audit.
func UpWithoutCluster(t *testing.T, o lab.Options) *lab.Lab {
	t.Helper()
	s := &Suite{Options: o}
	s.Options.NoAgents = true
	s.stopAfter(t)
	beside.Must(t, s.boot(t.Context(), ""))
	return s.Lab
}

func (s *Suite) stopAfter(t *testing.T) {
	t.Helper()
	need.Test(t, need.Cluster)
	t.Cleanup(func() {
		code := 0
		if t.Failed() {
			code = 1
		}
		if s.stop(&code); code != 0 {
			t.Fail()
		}
	})
}

func (s *Suite) boot(ctx context.Context, manifests string) error {
	o := s.Options.WithDefaults()
	o.Name = fmt.Sprintf("%s-%d", o.Name, os.Getpid())
	o.BinDir = cmp.Or(o.BinDir, os.Getenv("QUORATE_BIN"))
	o.Manifests = manifests
	if root := os.Getenv("QUORATE_HOST_ROOT"); root != "" { // the same tests on another distribution
		o.Systemd = true
		o.HostRoot = root
	}
	l, err := lab.Up(ctx, o, s.OnProgress)
	if err != nil {
		return err
	}
	s.Bed = &beside.Bed{Lab: l}
	for i := range o.Hosts {
		s.Hosts = append(s.Hosts, fmt.Sprintf("node-%c", 'a'+i))
	}
	s.Hosts = slices.DeleteFunc(s.Hosts, func(host string) bool { return slices.Contains(s.ForeignHosts, host) })
	return nil
}

// bootWithSamples copies SampleFiles to one directory first, if there are any.
func (s *Suite) bootWithSamples(ctx context.Context) error {
	if len(s.SampleFiles) == 0 {
		return s.boot(ctx, Sample(cmp.Or(s.Samples, "demo")))
	}
	dir, err := os.MkdirTemp("", "samples")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	for _, file := range s.SampleFiles {
		content, err := os.ReadFile(Sample(file))
		if err := errors.Join(err, os.WriteFile(filepath.Join(dir, filepath.Base(file)), content, 0o600)); err != nil {
			return err
		}
	}
	return s.boot(ctx, dir)
}

func (s *Suite) patience() time.Duration { return cmp.Or(s.Patience, beside.Recovery) }

func (s *Suite) start(setup []func(context.Context) error) (err error) {
	if err := form.Check("INSTALL", Form()); err != nil {
		return err
	}
	s.Options.Install = cmp.Or(s.Options.Install, Form())
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if err := s.bootWithSamples(ctx); err != nil {
		return err
	}
	if s.Cluster, err = observe.New(s.Kubeconfig(), "demo"); err != nil {
		return err
	}
	if err := s.Cluster.WaitNodes(ctx, s.patience(), v1alpha1.NodeUp, s.Hosts...); err != nil {
		return err
	}
	if err := s.Home(ctx, s.Sites...); err != nil {
		return err
	}
	for _, step := range setup {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (s *Suite) stop(code *int) {
	switch {
	case s.Bed == nil:
	case *code != 0 && os.Getenv("QUORATE_KEEP") != "":
		beside.KeepLogs(s.Lab)
		fmt.Fprintf(os.Stderr, "QUORATE_KEEP is set: the lab %s is left running\n", s.Name())
	default:
		beside.TakeDown(s.Lab, code)
	}
}

// Begin starts a test once all nodes are Up and the suite's sites are at home. A violation that the live audit finds fails the test.
// Begin also ends any quarantine, and waits for the flap damping that earlier tests have caused.
func (s *Suite) Begin(t *testing.T) *Test {
	t.Helper()
	c := s.begin(t)
	beside.AuditCluster(t, s.Lab, cmp.Or(s.Options.Cluster, "demo"), s.ForeignHosts...)
	return c
}

// BeginUnaudited is Begin for a test that breaks an invariant on purpose, or that the audit would disturb. The reason says which.
func (s *Suite) BeginUnaudited(t *testing.T, reason string) *Test {
	t.Helper()
	if reason == "" {
		t.Fatal("a test without the live audit must give a reason")
	}
	t.Log("no live audit:", reason)
	return s.begin(t)
}

func (s *Suite) begin(t *testing.T) *Test {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), DampingLimit+cmp.Or(s.Timeout, 4*time.Minute))
	t.Cleanup(cancel)
	c := &Test{T: t, Bed: s.Bed, Ctx: ctx, patience: s.patience(), dumped: &sync.Once{}, form: s.Options.Install}
	c.Defer((*Test).RepairLab)
	if c.form == form.Helm {
		c.Defer((*Test).checkNeighbours)
	}
	s.clearLeftovers(c)
	if s.Prepare != nil {
		s.Prepare(c)
	}
	if err := s.Home(ctx, s.Sites...); err != nil {
		t.Fatalf("the lab is not healthy at the start of the test: %v", err)
	}
	return c
}
