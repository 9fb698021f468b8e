package support

import (
	"bytes"
	"context"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	corev1fake "k8s.io/client-go/kubernetes/typed/core/v1/fake"
	clienttesting "k8s.io/client-go/testing"
	clientfake "sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/pkg/snapshot"
)

// fakePods are two managers; a fake log is "fake logs".
func fakePods() *podClient {
	fake := &clienttesting.Fake{}
	fake.AddReactor("list", "pods", func(clienttesting.Action) (bool, runtime.Object, error) {
		list := &corev1.PodList{}
		for _, name := range []string{"manager-2", "manager-1"} {
			list.Items = append(list.Items, corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: name, Labels: map[string]string{nameLabel: managerLabel}},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Image: "registry:5000/quorate:1.4.2@sha256:abc"}}},
			})
		}
		return true, list, nil
	})
	return &podClient{api: &corev1fake.FakeCoreV1{Fake: fake}}
}

// TestPodLogs: with several pods each line says whose it is.
func TestPodLogs(t *testing.T) {
	own := fakePods()
	list, err := own.list(t.Context(), managerLabel)
	if err != nil || len(list) != 2 || list[0].Name != "manager-1" || imageVersion(&list[0]) != "1.4.2" {
		t.Fatalf("got %v, %v", list, err)
	}
	for _, show := range []int{1, 2} {
		var out bytes.Buffer
		if err := (&logsOptions{tail: 100}).show(t.Context(), &out, own, list[:show]); err != nil {
			t.Fatal(err)
		}
		if strings.Count(out.String(), "fake logs\n") != show || strings.Contains(out.String(), "manager-1  fake") != (show > 1) {
			t.Errorf("%d pods say %q", show, out.String())
		}
	}
	if content, err := readLog(t.Context(), own, &list[0], false); err != nil || string(content) != "fake logs" {
		t.Errorf("the bundle has %q, %v", content, err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_ = (&logsOptions{}).show(ended, io.Discard, own, list) // it ends
}

func TestLogOfAShare(t *testing.T) {
	r := &v1alpha1.Resource{}
	r.Namespace, r.Spec.GroupName, r.Spec.FileShare = "demo", "files", &v1alpha1.FileShare{Protocol: "SMB"}
	if got := hostCommand(r, []string{"node-a"}); !strings.Contains(got, "on node-a: tail -n 100 /run/quorate/shares/demo.files.smb.log") {
		t.Errorf("got %q", got)
	}
}

func TestStandaloneManagerLogIsTheGroups(t *testing.T) {
	scheme, err := cli.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	api := clientfake.NewClientBuilder().WithScheme(scheme).WithObjects(&v1alpha1.ResourceGroup{ObjectMeta: metav1.ObjectMeta{
		Namespace: v1alpha1.SystemNamespace, Name: snapshot.ControlPlaneGroup, Labels: map[string]string{snapshot.ControlPlaneLabel: "site"},
	}}).Build()
	var out strings.Builder
	c := &cobra.Command{}
	c.SetOut(&out)
	c.SetContext(t.Context())
	noPods := &podClient{api: &corev1fake.FakeCoreV1{Fake: &clienttesting.Fake{}}}
	if err := (&logsOptions{tail: 1}).managers(c, api, noPods); err != nil || !strings.Contains(out.String(), "control-plane has not run") {
		t.Errorf("got %q, %v", out.String(), err)
	}
}
