package load

import (
	"bytes"
	"context"
	"encoding/json"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

// The streaming reader uses another JSON library than the standard client, so it could lose or refuse a field.
func TestWholeReadsEveryField(t *testing.T) {
	t.Run("group", decodesAlike[v1alpha1.ResourceGroup])
	t.Run("resource", decodesAlike[v1alpha1.Resource])
}

func decodesAlike[T any, P objectPointer[T]](t *testing.T) {
	filled := P(frozen.Filled[T]())
	filled.SetManagedFields(nil)
	answer, err := json.Marshal(map[string]any{"items": []P{filled}})
	if err != nil {
		t.Fatal(err)
	}

	var want struct {
		Items []T `json:"items"`
	}
	if err := utiljson.Unmarshal(answer, &want); err != nil {
		t.Fatal(err)
	}

	var got []T
	if err := readWhole[T, P](&metav1.ListMeta{}, &got)(bytes.NewReader(answer)); err != nil {
		t.Fatal(err)
	}
	if difference := cmp.Diff(want.Items, got); difference != "" {
		t.Errorf("decoded by the standard client (-), and streamed (+):\n%s", difference)
	}
}

// resourceLists counts how often the resources are listed.
type resourceLists struct {
	client.Reader
	count atomic.Int32
}

func (r *resourceLists) List(ctx context.Context, into client.ObjectList, opts ...client.ListOption) error {
	if _, isResources := into.(*v1alpha1.ResourceList); isResources {
		r.count.Add(1)
	}
	return r.Reader.List(ctx, into, opts...)
}

// resourcesAreListedOnce checks the largest request of status, on the API server of TestPartialReads.
func resourcesAreListedOnce(t *testing.T) {
	partial, err := NewPartialReader(cli.NewEnv())
	if err != nil {
		t.Fatal(err)
	}

	api := &resourceLists{Reader: partial.Whole()}
	clusters, extent, err := (&Lister{API: partial, OrphanReader: partial}).ListWhole(t.Context(), api, true)
	if err != nil || extent != Whole || len(clusters[0].Resources) == 0 {
		t.Fatalf("got the extent %d and %+v: %v", extent, clusters, err)
	}
	if count := api.count.Load(); count != 1 {
		t.Errorf("the resources were listed %d times", count)
	}
}
