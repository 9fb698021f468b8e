package podrelease

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/podphase"
)

// world has a host that is down and fenced, with one pod.
type world struct {
	*testing.T
	*Releaser
	now   time.Time
	node  v1alpha1.Node
	host  corev1.Node
	lease coordinationv1.Lease
	pod   corev1.Pod
}

func newWorld(t *testing.T, change func(*world)) *world {
	w := &world{T: t, now: time.Unix(1e9, 0)}
	w.node.Name, w.node.Spec.ClusterName = "a", "c"
	w.node.Status = v1alpha1.NodeStatus{
		State: v1alpha1.NodeDown, Generation: 5, Agent: &v1alpha1.AgentStatus{Generation: 5, BootID: "one"},
		Fencing: &v1alpha1.NodeFencing{Generation: 5, Proof: v1alpha1.ProofPowerFenced},
	}
	w.host.Name, w.host.Status.NodeInfo.BootID = "a", "one"
	w.lease.Name, w.lease.Namespace = "a", corev1.NamespaceNodeLease
	w.pod.Name, w.pod.Spec.NodeName = "db-0", "a"
	change(w)
	scheme := runtime.NewScheme()
	w.must(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme), coordinationv1.AddToScheme(scheme))
	api := fake.NewClientBuilder().WithScheme(scheme).
		WithObjects(&w.node, &w.host, &w.lease, &w.pod, &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "c"}}).
		WithIndex(&corev1.Pod{}, "spec.nodeName", func(client.Object) []string { return []string{"a"} }).Build()
	w.Releaser = &Releaser{Client: api, Direct: api, Recorder: &events.FakeRecorder{}, Delay: MinDelay}
	return w
}

func (w *world) must(errs ...error) {
	w.Helper()
	if err := errors.Join(errs...); err != nil {
		w.Fatal(err)
	}
}

func (w *world) after(seconds int, want string) {
	w.Helper()
	for range seconds {
		w.now = w.now.Add(time.Second)
		w.round(w.Context(), func() time.Time { return w.now })
	}
	var pods corev1.PodList
	key := client.ObjectKey{Name: "a"}
	w.must(w.Client.Get(w.Context(), key, &w.node), w.Client.Get(w.Context(), key, &w.host), w.Client.List(w.Context(), &pods))
	if got := fmt.Sprintf("%s pods=%d taints=%d", podphase.Of(&w.node), len(pods.Items), len(w.host.Spec.Taints)); got != want {
		w.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyProofReleases(t *testing.T) {
	const unproven = "Fencing pods=1 taints=0"
	for name, tc := range map[string]struct {
		change func(*world)
		want   string
	}{
		"confirmed":    {func(w *world) { w.node.Status.Fencing.Proof = v1alpha1.ProofManualConfirmation }, "Released pods=0 taints=1"},
		"no proof":     {func(w *world) { w.node.Status.Fencing = nil }, unproven},
		"self-fenced":  {func(w *world) { w.node.Status.Fencing.Proof = "SelfFenceDeadline" }, unproven},
		"old proof":    {func(w *world) { w.node.Status.Agent.Generation++ }, unproven},
		"booted again": {func(w *world) { w.host.Status.NodeInfo.BootID = "two" }, "Watching pods=1 taints=0"},
		"maintenance":  {func(w *world) { w.node.Spec.Maintenance = true }, " pods=1 taints=0"},
		"only kubelet": {func(w *world) { w.node.Status.State = v1alpha1.NodeUp }, " pods=1 taints=0"},
		"tolerated":    {func(w *world) { w.pod.Spec.Tolerations = []corev1.Toleration{{Operator: "Exists"}} }, "Released pods=1 taints=1"},
	} {
		t.Run(name, func(t *testing.T) { newWorld(t, tc.change).after(30, tc.want) })
	}
}

func TestInterruptions(t *testing.T) {
	w := newWorld(t, func(w *world) { w.pod.Finalizers = []string{"test/stay"} })
	const waiting = "Watching pods=1 taints=0"
	w.after(10, waiting)
	w.must(w.Client.Update(t.Context(), &w.lease)) // the fence device has lied
	w.after(10, waiting)
	w.now = w.now.Add(time.Minute) // an API outage
	w.after(12, waiting)
	w.after(1, "Deleting pods=1 taints=0")
	w.must(w.Client.Update(t.Context(), &w.lease)) // somebody has powered it on
	w.after(10, waiting)
	w.after(30, "Released pods=1 taints=1")

	w.host.Status.NodeInfo.BootID = "two"
	w.host.Status.VolumesAttached = []corev1.AttachedVolume{{Name: "data"}}
	w.must(w.Client.Status().Update(t.Context(), &w.host))
	w.after(5, "Released pods=1 taints=1")
	w.host.Status.VolumesAttached = nil
	w.must(w.Client.Status().Update(t.Context(), &w.host))
	w.after(5, "Released pods=1 taints=0")
}

// gracefulAPI keeps a pod until it is deleted by force, as an API server does while the kubelet is silent.
type gracefulAPI struct {
	client.Client
	beforeForce func()
}

func (a gracefulAPI) Delete(ctx context.Context, pod client.Object, options ...client.DeleteOption) error {
	if *new(client.DeleteOptions).ApplyOptions(options).GracePeriodSeconds > 0 {
		return nil
	}
	a.beforeForce()
	return a.Client.Delete(ctx, pod, options...)
}

func TestEvictionBeginsAfterThePodsAreGone(t *testing.T) {
	for _, newManager := range []bool{false, true} {
		w := newWorld(t, func(*world) {})
		w.Client = gracefulAPI{Client: w.Client, beforeForce: func() {
			w.must(w.Direct.Get(t.Context(), client.ObjectKey{Name: "a"}, &w.host))
			if taints := w.host.Spec.Taints; len(taints) != 1 || taints[0].Effect != corev1.TaintEffectNoSchedule {
				t.Errorf("the pod was deleted while the host had the taints %v", taints)
			}
		}}
		w.after(14, "Deleting pods=0 taints=1")
		if newManager {
			w.hosts = nil
		}
		w.after(30, "Released pods=0 taints=1")
		if !slices.ContainsFunc(w.host.Spec.Taints, outOfService) {
			t.Errorf("the taints %v evict no late pod", w.host.Spec.Taints)
		}
	}
}
