package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/clitest"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/controllers/controllertest"
)

func TestMain(m *testing.M) { clitest.Main(m) }

// TestLook asks a real API server, beside the real controllers and simulated agents, with everything that only looks.
func TestLook(t *testing.T) {
	env := clitest.StartAPI(t)
	w := controllertest.NewWorld(t, env, "look", "look-a", "look-b", "look-c")
	w.Group("shop", 1, "look-a")
	w.Group("news", 2, "look-b")
	w.Settle()
	secret := w.R("shop-app")
	w.Update(secret, func() { secret.Spec.GenericApplication.Env = []v1alpha1.EnvVar{{Name: "PIN", Value: "hunter2"}} })
	w.Settle()

	look(t, 0, "status", "look: Healthy", "look/news", "tolerates 1 more node failure")
	t.Run("large and healthy", func(t *testing.T) { largeClusterSaysWhatItChecks(t, w, 0) })
	t.Run("watch", func(t *testing.T) { watchAFailover(t, w) })
	t.Run("large and degraded", func(t *testing.T) { largeClusterSaysWhatItChecks(t, w, cli.ExitFound) })
	look(t, 1, "status -o json", `"reason": "NodeDown"`, `"lastFailover"`)
	look(t, 0, "tree rg/news -n look", "Online on look-a", "└─ news-ip")
	w.Create(&eventsv1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "told"}, EventTime: metav1.NowMicro(), ReportingController: "test", ReportingInstance: "test",
		Action: "Leave", Reason: "NodeDown", Type: "Warning", Note: "password=hunter2",
		Regarding: corev1.ObjectReference{APIVersion: v1alpha1.SchemeGroupVersion.String(), Kind: "Node", Name: "look-b"},
	})
	look(t, 0, "events look-b", "Lost", "last heartbeat from look-b", "ReservationPreempted", "NodeDown        qnode/look-b: password=hunter2")
	w.Create(&corev1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "kubelet"}, Reason: "NodeReady",
		InvolvedObject: corev1.ObjectReference{Kind: "Node", Name: "look-b"},
	})
	if out := look(t, 0, "events look-b"); strings.Contains(out, "NodeReady") {
		t.Errorf("an Event of the Kubernetes node is shown as one of the Quorate Node:\n%s", out)
	}
	t.Run("console", func(t *testing.T) { consoleFollowsTheAPI(t, w) })
	look(t, 0, "disks", "/array/disk-1.img", "look/shop-disk")
	look(t, 0, "logs", "journalctl -u quorate-manager")
	look(t, 0, "logs look-a", "The agent of look-a does not run as a pod", "journalctl -u quorate-agent")
	look(t, 0, "logs res/shop-app -n look", "on look-a: tail -n 100 /run/quorate/logs/look.shop-app.log")
	look(t, 0, "logs res/shop-ip -n look", "no processes of its own (IPAddress)", "logs look-a")
	look(t, 0, "__complete logs -n look r", "res/shop-app", "qnode/look-c")
	look(t, 0, "version", "client", "API server   v1.", "look-a, look-b, look-c")
	t.Run("create", func(t *testing.T) { createsAnApplication(t, w) })
	t.Run("created manifests", func(t *testing.T) { apiServerAcceptsCreatedManifests(t, w) })
	t.Run("manager", func(t *testing.T) { managerIsSilent(t, w) })
	t.Run("bundle", bundled)
	t.Run("replicas", func(t *testing.T) { operatesReplicas(t, env) })
}

// TestNoServer: who does not reach the API server is told where else to ask.
func TestNoServer(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, []byte(`{apiVersion: v1, kind: Config, current-context: a, contexts: [{name: a, context: {cluster: a, user: a}}],
		clusters: [{name: a, cluster: {server: "https://127.0.0.1:1"}}], users: [{name: a, user: {token: x}}]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	look(t, 2, "status --kubeconfig "+path, "connection refused", "`quorate-agent status` on a host")
	look(t, 2, "version --kubeconfig "+path, "client", "connection refused")
}

// executeLine runs a command line, writes all of its output to out, and returns its exit code.
func executeLine(ctx context.Context, line string, out io.Writer) int {
	c := command("kubectl-quorate", cli.NewEnv())
	c.SetArgs(strings.Fields(line))
	c.SetOut(out)
	c.SetErr(out)
	return cli.Execute(ctx, c)
}

// look runs a command line, and wants its exit code and these texts.
func look(t *testing.T, code int, line string, want ...string) string {
	t.Helper()
	var printed bytes.Buffer
	if got := executeLine(t.Context(), line, &printed); got != code {
		t.Errorf("%s: exit code %d, want %d:\n%s", line, got, code, printed.String())
	}
	for _, text := range want {
		if !strings.Contains(printed.String(), text) {
			t.Errorf("%s: %q is missing:\n%s", line, text, printed.String())
		}
	}
	return printed.String()
}

// safeBuffer is written and read at the same time.
type safeBuffer struct {
	sync.Mutex
	bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.Write(p)
}

// await waits until all texts were written.
func (b *safeBuffer) await(t *testing.T, want ...string) {
	t.Helper()
	for end := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		b.Lock()
		text := b.String()
		b.Unlock()
		missing := ""
		for _, w := range want {
			if !strings.Contains(text, w) {
				missing = w
			}
		}
		if missing == "" {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%q is missing:\n%s", missing, text)
		}
	}
}

// watchAFailover: what happens is told as it happens, by both commands that go on.
func watchAFailover(t *testing.T, w *controllertest.World) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var status, events safeBuffer
	codes := make(chan int, 2)
	for line, out := range map[string]*safeBuffer{"status --watch": &status, "events rg/news -n look --follow": &events} {
		go func() { codes <- executeLine(ctx, line, out) }()
	}
	status.await(t, "look: Healthy", "look/news")
	w.Kill("look-b")
	w.Step(time.Minute)
	w.View("look-a", "look-c")
	w.Settle()
	status.await(t, "look: Healthy -> ", " -> Degraded", "qnode/look-b: Up -> Down", "rg/news -n look: Online on look-b -> ", "Warning: qnode/look-b")
	events.await(t, "Lost", "Decided", "the group was reassigned from look-b to look-a", "all resources are online on look-a")
	cancel()
	if got := []int{<-codes, <-codes}; got[0]+got[1] != cli.ExitFound {
		t.Errorf("exit codes %v, want 1 for the status and 0 for the events", got)
	}
}

// largeClusterSaysWhatItChecks raises the recorded number of groups, by which status decides how much it reads.
func largeClusterSaysWhatItChecks(t *testing.T, w *controllertest.World, code int) {
	setTotal := func(total int32) {
		cluster := w.Cluster()
		cluster.Status.GroupsTotal = total
		if err := w.Env.Admin.Status().Update(t.Context(), cluster); err != nil {
			t.Fatal(err)
		}
	}
	defer setTotal(w.Cluster().Status.GroupsTotal)
	checksStandbys := func(line string) bool { return !strings.Contains(look(t, code, line), "StandbysNotChecked") }

	setTotal(100)
	if !checksStandbys("status") {
		t.Error("the standbys of 100 groups were not checked")
	}

	setTotal(101)
	if got, healthy := checksStandbys("status"), code == 0; got != healthy {
		t.Errorf("the table checked the standbys: %t, want %t", got, healthy)
	}
	for _, format := range []string{"wide", "json", "yaml"} {
		if !checksStandbys("status -o " + format) {
			t.Errorf("-o %s did not check the standbys", format)
		}
	}

	if code == 0 {
		watchUntil(t, "status --watch", cli.ExitFailed, "look: Unknown", "StandbysNotChecked")
		watchUntil(t, "status --watch -o wide", 0, "look: Healthy")
	}
}

// watchUntil interrupts a command once it has written all texts, and checks its exit code.
func watchUntil(t *testing.T, line string, code int, want ...string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	var out safeBuffer
	exited := make(chan int, 1)
	go func() { exited <- executeLine(ctx, line, &out) }()
	out.await(t, want...)
	cancel()

	if got := <-exited; got != code {
		t.Errorf("%s: exit code %d, want %d", line, got, code)
	}
}

// managerIsSilent: what nobody keeps up to date is told as such, but a clock that differs is no silence.
func managerIsSilent(t *testing.T, w *controllertest.World) {
	renew := func(lease *coordinationv1.Lease, before time.Duration) {
		lease.Spec.RenewTime = &metav1.MicroTime{Time: time.Now().Add(-before)}
	}
	lease := &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: load.ManagerLease}}
	clitest.Renewals.Lock()
	defer clitest.Renewals.Unlock()
	w.Delete(lease.DeepCopy())
	look(t, 2, "status", "look: Unknown") // as after the deletion of the namespace
	renew(lease, time.Hour)
	w.Create(lease)
	time.Sleep(load.SilenceTimeout - load.Renewal) // a Lease is as old as its last write, whatever time its holder has put in it
	look(t, 2, "status", "look: Unknown", "ManagerSilent, for ")
	renewed := make(chan error, 1)
	time.AfterFunc(load.Renewal/2, func() {
		renew(lease, time.Hour-2*time.Second)
		renewed <- w.Env.Admin.Update(t.Context(), lease)
	})
	look(t, 1, "status", "look: Degraded")
	if err := <-renewed; err != nil {
		t.Error(err)
	}
}

// bundled: the bundle has the objects, and no value of a variable; what is in it can be looked at again.
func bundled(t *testing.T) {
	file := filepath.Join(t.TempDir(), "b.tar.gz")
	look(t, 0, "bundle -f "+file, "objects/nodes.yaml", "missing: logs/quorate-manager", "Send it in private")
	look(t, 2, "bundle -f "+file, "file exists")
	f, err := os.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	compressed, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for archive := tar.NewReader(compressed); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Contains(content, []byte("hunter2")) {
			t.Errorf("%s tells a secret", header.Name)
		}
		if strings.HasSuffix(header.Name, "/events.yaml") && !bytes.Contains(content, []byte("reason: NodeDown")) {
			t.Errorf("the Event is missing:\n%s", content)
		}
		if strings.Contains(header.Name, "/objects/") {
			if err := os.WriteFile(filepath.Join(dir, filepath.Base(header.Name)), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	look(t, 1, "status -f "+dir, "qnode/look-b", "look/shop")
}
