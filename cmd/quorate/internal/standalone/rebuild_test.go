package standalone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/pkg/snapshot"
)

const apiAddress = "192.0.2.10/24"

// site is the host "a" of a standalone cluster with one group. Its data directory is real.
type site struct {
	t      *testing.T
	root   datadir.Root
	member member

	// group is in the agent's copy, and copyLacksAPI says that the control plane's resources are not.
	group        string
	copyLacksAPI bool

	// The API. served is the group that it has.
	up       bool
	state    apiState
	served   string
	restores int
}

func newSite(t *testing.T) *site {
	s := &site{t: t, root: datadir.Root(t.TempDir()), member: member{Node: "a"}, group: "shop"}
	s.damageEtcd()
	return s
}

func (s *site) damageEtcd() {
	etcd := s.root.Local().Etcd()
	if err := errors.Join(os.MkdirAll(etcd, 0o700), os.WriteFile(filepath.Join(etcd, "damaged"), nil, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	s.up = false
}

func (s *site) hostCopy() (string, error) {
	meta := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{
			Namespace: v1alpha1.SystemNamespace, Name: name, UID: types.UID(name),
			Labels: map[string]string{snapshot.ControlPlaneLabel: "site"},
		}
	}
	o := &snapshot.Objects{Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "site"}}}
	o.Cluster.Status.ClusterID = "0123456789abcdef"
	group := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: s.group, UID: "1"}}
	group.Spec.ClusterName = "site"
	o.Groups = append(o.Groups, group)

	if !s.copyLacksAPI {
		address := &v1alpha1.Resource{ObjectMeta: meta(objects.AddressResource)}
		address.Spec.IPAddress = &v1alpha1.IPAddress{Address: apiAddress}
		o.Resources = append(o.Resources, address, &v1alpha1.Resource{ObjectMeta: meta(objects.ServerResource)})
	}
	raw, err := backup.New(o, "the agent", metav1.Now().Time).Encode()
	return string(raw), err
}

func (s *site) answer(_ context.Context, call outside.Call) (any, error) {
	switch call.Name {
	case "quorate-agent":
		return s.hostCopy()
	case "kubectl-quorate":
		source, err := os.Open(call.Args[1])
		if err != nil {
			return "", err
		}
		defer source.Close()
		file, err := backup.Read(source)
		if err != nil {
			return "", err
		}

		// The agent takes its copy from the new API as soon as that has the cluster's id.
		s.served = file.Groups[0].Name
		s.state.complete = true
		s.copyLacksAPI = !s.state.hasServer
		s.restores++
		return "", nil
	case "sync":
		return nil, nil
	}
	return nil, outsidetest.ErrReal
}

func step(name string, do func()) error {
	return outside.Change(name, "", func() error {
		do()
		return nil
	})
}

func observe[T any](name string, value T) (T, error) {
	return outside.Observe(name, "", func() (T, error) { return value, nil })
}

func (s *site) answers(context.Context) bool {
	up, _ := observe("probe", s.up)
	return up
}

func (*site) refuses(context.Context) bool                  { return false }
func (*site) checkSpace() error                             { return nil }
func (*site) lockData(context.Context) (func(), error)      { return func() {}, nil }
func (s *site) readState(context.Context) (apiState, error) { return observe("state", s.state) }
func (s *site) record(m member) error                       { return step("record", func() { s.member = m }) }

func (*site) quorateMembers(context.Context) ([]string, error) {
	return observe("quorum", []string{"a", "b"})
}

func (*site) createSaved(context.Context, []unstructured.Unstructured) error {
	return step("create", func() {})
}

func (s *site) groupReady(context.Context) error {
	if s.up && s.state.complete {
		s.takeOver()
	}
	ready, err := observe("ready", s.up && s.state.hasServer)
	if err == nil && !ready {
		s.t.Error("the command waits for an API that nothing starts")
	}
	return err
}

func (s *site) takeOver() {
	s.up = true
	s.state.hasServer = true
	s.state.pinned = "a"
	s.copyLacksAPI = false
}

func (s *site) serve(ctx context.Context, _ string, fill func(context.Context) error) error {
	settings, err := s.root.Local().Settings()
	if err != nil {
		return err
	}
	if _, err := os.Stat(s.root.Local().Etcd()); err == nil || s.up || settings.Address.String() != apiAddress {
		s.t.Errorf("a server starts on earlier data, beside another one, or with the settings %+v", settings)
	}

	s.state = apiState{}
	s.served = ""
	return inOrder(
		func() error { return os.Mkdir(s.root.Local().Etcd(), 0o700) },
		func() error { return fill(ctx) },
		func() error { return step("take-over", s.takeOver) },
	)
}

func (s *site) rebuild(run *outsidetest.Run) (err error) {
	run.Start("command", s.answer).Do(func(ctx context.Context) {
		r := &rebuild{rebuildHost: s, out: io.Discard, root: s.root, member: s.member}
		err = r.run(ctx)
	})
	return err
}

func (s *site) wantRebuilt(err error) {
	s.t.Helper()
	if err != nil || !s.up || s.served != s.group || s.member.Unfinished != "" {
		s.t.Errorf("got %v, with the API up=%t, the group %q and the record %+v", err, s.up, s.served, s.member)
	}
	if kept, _ := filepath.Glob(s.root.Path("kept/*/*/etcd/damaged")); len(kept) == 0 {
		s.t.Error("the former data is lost")
	}
}

func TestOutsideCalls(t *testing.T) {
	// The group's process may be waiting for the data, and then serves whatever an interrupted command has left.
	for name, groupServes := range map[string]bool{"down": false, "served": true} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
				s := newSite(t)
				s.rebuild(run)
				run.Heal()

				_, sourceErr := os.Stat(filepath.Join(string(s.root.Local()), rebuildSource))
				s.up = s.up || groupServes && sourceErr == nil
				var err error
				if !s.up || s.member.Unfinished != "" {
					err = s.rebuild(run)
				}
				s.wantRebuilt(err)
			})
		})
	}
}

func TestOneFailedProbeRebuildsNothing(t *testing.T) {
	once := outsidetest.Options{Faults: []outsidetest.Fault{{Name: "fail", Effect: outsidetest.Fail}}}
	outsidetest.Explore(t, once, func(t *testing.T, run *outsidetest.Run) {
		s := newSite(t)
		s.up = true
		if err := s.rebuild(run); !errors.Is(err, errNothingToRebuild) {
			t.Errorf("got %v", err)
		}
	})
}

// The first rebuild was interrupted while it waited for the agent, and its API has served since.
func TestOldRecordOfARebuild(t *testing.T) {
	for name, later := range map[string]func(*site, *outsidetest.Run){
		"the data is lost again": func(s *site, run *outsidetest.Run) {
			s.damageEtcd()
			s.wantRebuilt(s.rebuild(run))
		},
		"the API still runs": func(s *site, run *outsidetest.Run) {
			s.served = s.group
			if s.wantRebuilt(s.rebuild(run)); s.restores != 1 {
				s.t.Error("the objects were restored again")
			}
		},
		"the data has moved to a disk": func(s *site, run *outsidetest.Run) {
			s.state.pinned = ""
			if err := s.rebuild(run); !errors.Is(err, errNothingToRebuild) || s.member.Unfinished != "" {
				s.t.Errorf("got %v and %+v", err, s.member)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
				s := newSite(t)
				s.wantRebuilt(s.rebuild(run))
				s.member = member{Node: "a", Unfinished: rebuilding} // as v0.4.0 wrote it
				s.group = "newer"

				later(s, run)
			})
		})
	}
}

func TestRepeatedCommandMustMatchItsRecord(t *testing.T) {
	command := member{Node: "a", Address: netip.MustParsePrefix(apiAddress), Unfinished: "init --from", Source: "new"}
	for name, c := range map[string]struct {
		edit     func(*member)
		hasAgent bool
		want     string
	}{
		"the same":                 {func(*member) {}, true, "<nil>"},
		"of an older release":      {func(m *member) { m.Source = "" }, true, "<nil>"},
		"another source, unused":   {func(m *member) { m.Source = "old" }, false, "<nil>"},
		"another source, in use":   {func(m *member) { m.Source = "old" }, true, "its source was old"},
		"another command":          {func(m *member) { m.Unfinished = "join" }, false, "`quorate join` is unfinished"},
		"another address":          {func(m *member) { m.Address = netip.Prefix{} }, false, "the address was"},
		"a command that has ended": {func(m *member) { m.Unfinished = "" }, true, "already a member"},
	} {
		m, recorded := command, command
		recorded.Restored = true
		c.edit(&recorded)

		err := m.continueFrom(recorded, c.hasAgent)

		if !strings.Contains(fmt.Sprint(err), c.want) || m.Restored != (err == nil) {
			t.Errorf("%s: got %v and %+v", name, err, m)
		}
	}
}

func TestRestoredWorkloadsKeepTheirStatus(t *testing.T) {
	disk := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: "demo", Name: "disk", UID: "former"}}
	disk.Status.Provisioned = true
	from := &fullBackup{File: &backup.File{Resources: []*v1alpha1.Resource{disk}}}

	got, _ := from.workloads()[0].(*v1alpha1.Resource)

	if !got.Status.Provisioned || got.Identity() != "former" {
		t.Errorf("got %+v", got)
	}
}
