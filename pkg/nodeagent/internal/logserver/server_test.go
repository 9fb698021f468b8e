package logserver

import (
	"context"
	"crypto/hpke"
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/logcrypt"
	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/nodeagent/internal/apicache"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/genericapplication"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// bed is a Server with a fake API server and cache.
type bed struct {
	apicache.Cache
	t       *testing.T
	runDir  string
	key     hpke.PrivateKey
	events  *watch.RaceFreeFakeWatcher
	objects map[kube.Key]kube.Object

	mu       sync.Mutex
	requests map[kube.Key]*v1alpha1.LogRequest
}

func (b *bed) Get(_ kube.Object, key kube.Key) (kube.Object, error) { return b.objects[key], nil }

func (b *bed) Watch(context.Context, kube.Object, string) (watch.Interface, error) {
	return b.events, nil
}

func (b *bed) PatchStatus(_ context.Context, o kube.Object, _ types.PatchType, patch []byte, _ string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	request := b.requests[kube.KeyOf(o)]
	err := json.Unmarshal(patch, request)
	b.events.Modify(request.DeepCopy())
	return err
}

func (b *bed) Delete(_ context.Context, o kube.Object) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.requests, kube.KeyOf(o))
	b.events.Delete(o)
	return nil
}

// serve runs a test in fake time. The Cluster allows all types in namespace demo, and none elsewhere.
func serve(t *testing.T, test func(t *testing.T, b *bed)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		key, err := logcrypt.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "main"}}
		cluster.Spec.AllowedResourceTypes = []v1alpha1.AllowedResourceTypes{{Namespaces: []string{"demo"}, Types: []string{"*"}}}
		b := &bed{
			t: t, runDir: t.TempDir(), key: key, events: watch.NewRaceFreeFake(),
			objects: map[kube.Key]kube.Object{{Name: "main"}: cluster}, requests: map[kube.Key]*v1alpha1.LogRequest{},
		}
		registry := resourcetype.NewRegistry()
		registry.Register(genericapplication.Name, genericapplication.New())
		b.application("demo", "app", "main", "one\ntwo\nthree\n")
		b.application("demo", "foreign", "elsewhere", "private\n")
		b.application("demo", "refused", "main", "private\n").Status.Conditions[0].Status = metav1.ConditionFalse
		b.application("demo", "chatty", "main", strings.Repeat(strings.Repeat("x", 1023)+"\n", 500))
		b.application("demo", "address", "main", "").Spec.Type = v1alpha1.TypeNetworkName
		b.application("guest", "tool", "main", "private\n")
		go New(Config{
			Log: logr.Discard(), NodeName: "node-a", Cluster: "main", RunDir: b.runDir, Types: registry, API: b,
			Objects: func() *apicache.Reader { return &apicache.Reader{Cache: b} },
		}).Run(t.Context())
		time.Sleep(retryPause)
		test(t, b)
	})
}

// application adds an accepted resource, its group and its log.
func (b *bed) application(namespace, name, cluster, output string) *v1alpha1.Resource {
	g := &v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name + "-group"}}
	g.Spec.ClusterName = cluster
	r := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	r.Spec.GroupName, r.Spec.Type = g.Name, v1alpha1.TypeGenericApplication
	r.Spec.GenericApplication = &v1alpha1.GenericApplication{Command: []string{"/bin/true"}}
	r.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue}}
	b.objects[kube.KeyOf(g)], b.objects[kube.KeyOf(r)] = g, r
	log, err := outlog.Open(outlog.Path(&resourcetype.Instance{RunDir: b.runDir, Resource: resourcetype.Identity{Namespace: namespace, Name: name}}))
	if err != nil {
		b.t.Fatal(err)
	}
	defer func() { _ = log.Close() }()
	if _, err := log.WriteString(output); err != nil {
		b.t.Fatal(err)
	}
	return r
}

func (b *bed) create(key kube.Key, resource string, lines int32) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.requests[key] = &v1alpha1.LogRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, UID: types.UID(key.String())},
		Spec:       v1alpha1.LogRequestSpec{ResourceName: resource, TailLines: lines, PublicKey: b.key.PublicKey().Bytes()},
	}
	b.events.Add(b.requests[key].DeepCopy())
}

func (b *bed) request(key kube.Key) *v1alpha1.LogRequest {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.requests[key].DeepCopy()
}

func TestAnswerIsEncryptedAndExpires(t *testing.T) {
	serve(t, func(t *testing.T, b *bed) {
		key := kube.Key{Namespace: "demo", Name: "first"}
		b.create(key, "app", 2)
		synctest.Wait()
		answered := b.request(key)
		text, err := logcrypt.Open(answered, b.key)
		if err != nil || text != "two\nthree\n" || answered.Status.Result != v1alpha1.LogReturned {
			t.Errorf("got %q, %v from %+v", text, err, answered.Status)
		}
		if strings.Contains(string(answered.Status.Output), "three") {
			t.Error("the answer can be read without the key")
		}
		time.Sleep(retention - time.Second)
		if b.request(key) == nil {
			t.Error("the request was deleted early")
		}
		time.Sleep(2 * time.Second)
		if b.request(key) != nil {
			t.Error("the request was not deleted")
		}
	})
}

func TestAnswersWithoutOutput(t *testing.T) {
	serve(t, func(t *testing.T, b *bed) {
		for key, want := range map[kube.Key]string{
			{Namespace: "guest", Name: "app"}:    "Failed: there is no resource guest/app",
			{Namespace: "guest", Name: "tool"}:   "Failed: resource guest/tool is not accepted, or the Cluster does not allow it",
			{Namespace: "demo", Name: "refused"}: "Failed: resource demo/refused is not accepted",
			{Namespace: "demo", Name: "foreign"}: "Failed: resource demo/foreign is not in a group of this node's cluster",
			{Namespace: "demo", Name: "address"}: "NotApplicable: ",
		} {
			b.create(key, key.Name, 10)
			time.Sleep(time.Second)
			if got := b.request(key).Status; !strings.HasPrefix(string(got.Result)+": "+got.Message, want) || got.Output != nil {
				t.Errorf("%s: got %+v, want %q", key, got, want)
			}
		}
	})
}

func TestSizeAndRateAreBounded(t *testing.T) {
	serve(t, func(t *testing.T, b *bed) {
		names := strings.Fields("a b c d e f")
		for _, name := range names {
			b.create(kube.Key{Namespace: "demo", Name: name}, "chatty", v1alpha1.MaxLogLines)
		}
		time.Sleep(2500 * time.Millisecond)
		answers := 0
		for _, name := range names {
			request := b.request(kube.Key{Namespace: "demo", Name: name})
			if request.Status.Result == "" {
				continue
			}
			answers++
			if text, _ := logcrypt.Open(request, b.key); len(text) != v1alpha1.MaxLogBytes || request.Status.Result != v1alpha1.LogTruncated {
				t.Errorf("the answer is %s with %d bytes", request.Status.Result, len(text))
			}
		}
		if answers != 3 {
			t.Errorf("%d answers of the largest size in 2.5 s, want 3", answers)
		}
	})
}
