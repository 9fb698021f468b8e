package standalone

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/pki"
	"github.com/quorate/quorate/pkg/snapshot"
)

var errNoAPI = errors.New("no API server answers")

type unreachableAPI struct{ client.WithWatch }

func (unreachableAPI) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return errNoAPI
}

// fakeHostCopy puts a quorate-agent on the PATH, whose copy of the cluster has nodes with these addresses.
func fakeHostCopy(t *testing.T, addresses map[string]string) {
	t.Helper()
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "site"}}
	cluster.Status.ClusterID = "0123456789abcdef"
	file := backup.New(&snapshot.Objects{Cluster: cluster}, "a test", time.Now())

	for name, address := range addresses {
		node := &v1alpha1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		node.Spec.ClusterName = cluster.Name
		node.Spec.Addresses = []v1alpha1.NodeAddress{{Address: address}}
		file.Nodes = append(file.Nodes, node)
	}
	for _, name := range []string{objects.ServerResource, objects.AddressResource} {
		file.Resources = append(file.Resources, &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{
			Namespace: v1alpha1.SystemNamespace, Name: name, UID: types.UID(name),
			Labels: map[string]string{snapshot.ControlPlaneLabel: cluster.Name},
		}})
	}

	content, err := file.Encode()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	script := "#!/bin/sh\ncat <<'END'\n" + string(content) + "\nEND\n"
	if err := os.WriteFile(filepath.Join(dir, "quorate-agent"), []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// fakeCredentials gives the host a temporary directory of credentials, which list these servers.
func fakeCredentials(t *testing.T, servers []string) {
	t.Helper()
	previous := credentials
	credentials = pki.Host{Dir: t.TempDir()}
	t.Cleanup(func() { credentials = previous })

	ca, err := pki.ControlPlane{Dir: t.TempDir(), RunDir: t.TempDir(), Host: credentials, Node: "a"}.CreateCA()
	if err != nil {
		t.Fatal(err)
	}
	if err := credentials.Configure("a", ca, servers, time.Now()); err != nil {
		t.Fatal(err)
	}
}

// Host c has joined since host a last reached the API, and the API may have been rebuilt there.
func TestSaveWithoutAPILearnsServersFromTheCopy(t *testing.T) {
	url := func(address string) string { return "https://" + endpoint(address) }

	// The copy lacks the last of these servers. It may be the older source, so that server must stay.
	known := []string{url("192.0.2.100"), url("192.0.2.2"), url("192.0.2.4")}
	fakeCredentials(t, known)
	fakeHostCopy(t, map[string]string{"a": "192.0.2.1", "b": "192.0.2.2", "c": "192.0.2.3"})

	api := &admin{WithWatch: unreachableAPI{}}
	if err := api.save(t.Context(), "a"); !errors.Is(err, errNoAPI) {
		t.Errorf("got %v, want the API's error", err)
	}

	profile, err := credentials.Profile()
	if want := append(known, url("192.0.2.3")); err != nil || !slices.Equal(profile.Servers, want) {
		t.Errorf("the host looks for the API at %v (%v), want %v", profile.Servers, err, want)
	}
}
