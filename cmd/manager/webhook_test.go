package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/controllers/admission"
	"github.com/quorate/quorate/controllers/controllertest"
)

// TestWebhookOfManager: a manager that is asked to serves the webhook, with certificates of its own making, whether it leads or not; one that is dead
// is not waited for.
func TestWebhookOfManager(t *testing.T) {
	content, err := env.Kubeconfig()
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(kubeconfig, content, 0o600); err != nil {
		t.Fatal(err)
	}
	port := freePort(t)
	env.InstallWebhook(t, fmt.Sprintf("https://127.0.0.1:%d%s", port, admission.Path))
	disk := controllertest.GroupResources("default", "ring", 7)[0]
	disk.Spec.DependsOn = []v1alpha1.Dependency{{Name: "ring-app"}}
	app := controllertest.GroupResources("default", "ring", 7)[2]
	if err := env.Admin.Create(t.Context(), disk); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = env.Admin.Delete(context.WithoutCancel(t.Context()), disk) })
	try := func() error { return env.Admin.Create(t.Context(), app.DeepCopy(), client.DryRunAll) }
	if err := try(); err != nil {
		t.Fatalf("without a manager: %v", err)
	}
	manager := start(t, kubeconfig, "node-w", "--webhook-port", fmt.Sprint(port), "--webhook-name", "127.0.0.1")
	took := eventually(t, 40*time.Second, "a ring is refused", func() bool {
		err := try()
		return err != nil && strings.Contains(err.Error(), "resources form a dependency cycle")
	})
	t.Logf("the webhook answered after %s", took)
	other, err := net.Listen("tcp", fmt.Sprintf("127.0.0.2:%d", port))
	if err != nil {
		t.Fatalf("the webhook listens on more than 127.0.0.1: %v", err)
	}
	defer other.Close()
	if err := manager.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_, _ = manager.Process.Wait()
	begin := time.Now()
	if err := try(); err != nil || time.Since(begin) > 10*time.Second {
		t.Errorf("with a dead manager: %v after %s", err, time.Since(begin))
	}
}

func freePort(t *testing.T) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// failing is a server that fails at first, as when its port is taken.
type failing struct {
	webhook.Server
	starts chan int
	count  int
}

func (f *failing) Start(ctx context.Context) error {
	f.count++
	f.starts <- f.count
	if f.count == 1 {
		return errors.New("the port is taken")
	}
	<-ctx.Done()
	time.Sleep(time.Minute) // it would wait for its connections
	return nil
}

// TestWebhookEndsNoManager: a server that cannot be started is tried again, and one that ends slowly is not waited for.
func TestWebhookEndsNoManager(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	f, ended := &failing{starts: make(chan int, 2)}, make(chan error, 1)
	go func() { ended <- persistent{server: f, retry: time.Millisecond}.Start(ctx) }()
	for want := 1; want <= 2; want++ {
		if got := <-f.starts; got != want {
			t.Fatalf("start %d, want %d", got, want)
		}
	}
	cancel()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(10 * time.Second):
		t.Error("the manager waits for the webhook's connections")
	}
}
