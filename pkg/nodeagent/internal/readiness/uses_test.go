package readiness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/problem"
	"github.com/quorate/quorate/pkg/nodeagent/internal/usage"
)

func shop(spec v1alpha1.ResourceSpec) *v1alpha1.Resource {
	r := &v1alpha1.Resource{Spec: spec}
	r.Namespace = "demo"
	r.Name = "shop-server"
	r.Spec.GroupName = "shop"
	return r
}

func application() *v1alpha1.Resource {
	r := shop(v1alpha1.ResourceSpec{Type: v1alpha1.TypeGenericApplication})
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{}
	return r
}

func surveyOf(t *testing.T, r *v1alpha1.Resource) (*survey, *workload) {
	s := newSurvey([]byte("key"), []*v1alpha1.Resource{r}, nil)
	return s, surveyWorkload(t.Context(), r, nil, s)
}

func TestStandbyIsCheckedForWhatTheOwnerUses(t *testing.T) {
	database := shop(v1alpha1.ResourceSpec{Type: v1alpha1.TypePostgreSQL})
	database.Spec.PostgreSQL = &v1alpha1.PostgreSQL{DataDirectory: "/srv/db"}

	for name, tc := range map[string]struct {
		resource             *v1alpha1.Resource
		remove, edit, ignore string
		want                 string
	}{
		"equal hosts":            {resource: application()},
		"a missing certificate":  {resource: application(), remove: "cert", want: "node-b lacks what the owner node-a uses: cert"},
		"another certificate":    {resource: application(), edit: "cert", want: "node-b differs from the owner node-a in cert"},
		"a missing site":         {resource: application(), remove: "sites/b", want: "node-b lacks what the owner node-a uses: sites/b"},
		"an additional site":     {resource: application(), edit: "sites/c", want: "node-b differs from the owner node-a in sites/c"},
		"an accepted difference": {resource: application(), remove: "cert", ignore: "cert"},
		"a newer module":         {resource: application(), edit: "module"},
		"a missing module": {
			resource: application(), remove: "module",
			want: "node-b lacks what the owner node-a uses: module; on node-b, run `apt install shop-module`",
		},
		"a replica's own certificate":     {resource: database, edit: "cert"},
		"a replica without a certificate": {resource: database, remove: "cert", want: "node-b lacks what the owner node-a uses: cert"},
		"a replica's accepted lack":       {resource: database, remove: "cert", ignore: "cert"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir() + "/"
			os.Mkdir(dir+"sites", 0o700)
			for _, file := range []string{"cert", "module", "sites/a", "sites/b"} {
				os.WriteFile(dir+file, []byte("secret"), 0o600)
			}
			owner, w := surveyOf(t, tc.resource)
			room := maxUsedBytes
			used := owner.addUse(w, &usage.Use{
				Inputs: []string{dir + "cert", dir + "sites"}, Software: []usage.Software{{Path: dir + "module", Package: "shop-module"}},
			}, &room)

			r := tc.resource.DeepCopy()
			if tc.remove != "" {
				os.Remove(dir + tc.remove)
			}
			if tc.edit != "" {
				os.WriteFile(dir+tc.edit, []byte("other"), 0o600)
			}
			if tc.ignore != "" {
				r.Spec.FailoverChecks = &v1alpha1.FailoverChecks{Ignore: []string{dir + tc.ignore}}
			}
			standby, w := surveyOf(t, r)
			found := standby.gaps(w, used, parsePrints(owner.report()))

			message := found.message("node-b", "node-a", mover{w, func() bool { return false }})
			message, _, _ = strings.Cut(strings.ReplaceAll(message, dir, ""), "; to let")
			if message != tc.want || owner.problems != nil {
				t.Errorf("got %q and %v, want %q", message, owner.problems, tc.want)
			}
			if r.Spec.PostgreSQL != nil && len(owner.items) > 0 {
				t.Errorf("digests are published for a type that does not run as root: %v", owner.items)
			}
		})
	}
}

func TestWhatIsNotPublishedIsNotChecked(t *testing.T) {
	for name, tc := range map[string]struct {
		use  usage.Use
		room int
	}{
		"a missed start":     {usage.Use{Incomplete: "the agent did not observe its start"}, maxUsedBytes},
		"an escape sequence": {usage.Use{Inputs: []string{"/etc/\x1b[2J"}}, maxUsedBytes},
		"a long name":        {usage.Use{Inputs: []string{strings.Repeat("/a", maxItemLength)}}, maxUsedBytes},
		"a full status":      {usage.Use{Inputs: []string{"/etc/shop"}}, 3},
	} {
		s, w := surveyOf(t, application())
		items := s.addUse(w, &tc.use, &tc.room)
		if len(items) > 0 || len(s.problems) != 1 || s.problems[0].Cause != problem.NotChecked {
			t.Errorf("%s: got %q and %v", name, items, s.problems)
		}
	}
}

func TestIgnoringEveryFileAcceptsAMissedStart(t *testing.T) {
	r := application()
	r.Spec.FailoverChecks = &v1alpha1.FailoverChecks{Ignore: []string{everyFile}}
	s, w := surveyOf(t, r)
	other := surveyWorkload(t.Context(), application(), nil, s)

	// The pattern turns off the comparison for all Resources.
	for _, missed := range []*workload{w, other} {
		s.addUse(missed, &usage.Use{Incomplete: "the agent did not observe its start"}, new(maxUsedBytes))
	}
	if len(s.problems) > 0 {
		t.Errorf("got %v", s.problems)
	}
}

// A recovered or renamed Resource has a new UID, but its processes stay in the control group of the original.
func TestRecoveredWorkloadIsObservedUnderItsIdentity(t *testing.T) {
	r := application()
	r.UID = "new"
	r.Status.OriginalUID = "original"
	s, w := surveyOf(t, r)

	target := (&Checker{}).toObserve(&round{self: &v1alpha1.Node{}}, w, s)
	if target.UID != "original" || len(target.Cgroups) != 1 || !strings.HasSuffix(target.Cgroups[0], "original") {
		t.Errorf("the observer follows %q in %q", target.UID, target.Cgroups)
	}
}

func TestAcceptingAMountPointAcceptsNoData(t *testing.T) {
	disk := shop(v1alpha1.ResourceSpec{Type: v1alpha1.TypeLoopbackDisk})
	disk.Spec.LoopbackDisk = &v1alpha1.LoopbackDisk{MountPath: "/srv/broker"}
	r := application()
	r.Spec.FailoverChecks = &v1alpha1.FailoverChecks{Ignore: []string{"/srv/broker", "/srv/broker/binlog-*"}}

	s := newSurvey(nil, []*v1alpha1.Resource{r, disk}, nil)
	for path, want := range map[string]bool{"/srv/broker/queue@node-a": false, "/srv/broker/binlog-node-a": true} {
		if s.acceptsOnDisk(&workload{Resource: r}, path) != want {
			t.Errorf("%s is accepted: %v", path, !want)
		}
	}
}

func TestCommandsThatMoveFiles(t *testing.T) {
	r := application()
	r.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/shop"}}
	_, w := surveyOf(t, r)
	m := mover{w, func() bool { return true }}
	patch := func(path string) []string {
		list := `{"spec":{"checkpoints":[{"path":"/etc/shop"},{"path":"` + path + `"}]}}`
		return append(strings.Fields("kubectl patch resources.quorate.io shop-server -n demo --type merge -p"), list)
	}
	adopt := func(path string) []string {
		return []string{"kubectl", "quorate", "adopt", "directory", path, "--group", "shop", "-n", "demo"}
	}

	for input, want := range map[string][]string{
		"/etc/acme/live/shop/cert.pem":  patch("/etc/acme"),
		"/etc/ssl/private/shop.key":     patch("/etc/ssl/private/shop.key"),
		"/etc/it's; $(x)/a":             patch("/etc/it's; $(x)"),
		"/var/www/my site; $(x)/a.html": adopt("/var/www/my site; $(x)"),
		"/var/www/a\nb/index.html":      nil,
		"/usr/sbin/shop":                nil,
		"user shop":                     nil,
	} {
		_, command, _ := strings.Cut(gaps{missing: []string{input}}.message("node-b", "node-a", m), "run `")
		got, err := shellquote.Split(strings.TrimSuffix(command, "` on node-a"))
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: got %q (%v), want %q", input, got, err, want)
		}
	}
}

func TestFilesThatTwoGroupsUse(t *testing.T) {
	mail := application()
	mail.Spec.GroupName = "mail"
	mail.Spec.Checkpoints = []v1alpha1.Checkpoint{{Path: "/etc/no-acme"}}
	s := newSurvey(nil, []*v1alpha1.Resource{application(), mail}, nil)
	w := surveyWorkload(t.Context(), application(), nil, s)

	room := maxUsedBytes
	used := s.addUse(w, &usage.Use{Inputs: []string{"/etc/no-acme/cert"}}, &room)
	if found := s.gaps(w, used, nil); len(found.software) != 1 {
		t.Errorf("another group's checkpoint counts as present: %q, %+v", used, found)
	}

	owner := ownerView{uses: map[string][]string{"demo/mail": {"/etc/ssl/private/key"}, "demo/shop": {"/etc/shop/a"}}}
	found := gaps{different: []string{"/etc/ssl/private/key", "/etc/shop/a"}}
	found.isShared = func(path string) bool { return owner.othersUse("demo/shop", path) }
	message := found.message("node-b", "node-a", mover{w, func() bool { return false }})
	if !strings.Contains(message, "; copy /etc/ssl/private/key to node-b; ") || !strings.Contains(message, `[{"path":"/etc/shop"}]`) {
		t.Error(message)
	}
}

func TestDatabaseLinksAreCarried(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"data/pg_tblspc", "wal", "space", "export"} {
		os.MkdirAll(filepath.Join(dir, name), 0o700)
	}
	os.Symlink(dir+"/wal", dir+"/data/pg_wal")
	os.Symlink(dir+"/space", dir+"/data/pg_tblspc/16384")
	r := shop(v1alpha1.ResourceSpec{Type: v1alpha1.TypePostgreSQL})
	r.Spec.PostgreSQL = &v1alpha1.PostgreSQL{DataDirectory: dir + "/data"}

	s, _ := surveyOf(t, r)
	for name, want := range map[string]bool{"data": true, "wal": true, "space": true, "export": false} {
		if s.skips(filepath.Join(dir, name, "file")) != want {
			t.Errorf("%s follows the database: %v", name, !want)
		}
	}
}
