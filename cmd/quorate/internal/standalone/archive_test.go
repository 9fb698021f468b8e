package standalone

import (
	"bytes"
	"compress/gzip"
	"errors"
	"reflect"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/backup"
	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/snapshot"
)

func sampleArchive() ([]byte, error) {
	o := &snapshot.Objects{Cluster: &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "site"}}}
	o.Cluster.Status.ClusterID = "0123456789abcdef"
	o.Groups = []*v1alpha1.ResourceGroup{{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "web", UID: "web"},
		Spec:       v1alpha1.ResourceGroupSpec{ClusterName: "site", DesiredState: v1alpha1.DesiredOnline},
	}}
	address := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{
		Namespace: v1alpha1.SystemNamespace, Name: objects.AddressResource, UID: "address",
		Labels: map[string]string{snapshot.ControlPlaneLabel: "site"},
	}}
	address.Spec.IPAddress = &v1alpha1.IPAddress{Address: "192.0.2.100/24"}
	file := backup.New(o, "a test", time.Unix(1800000000, 0))
	file.Resources = append(file.Resources, address)
	raw, err := file.Encode()
	if err != nil {
		return nil, err
	}
	var secret unstructured.Unstructured
	secret.SetAPIVersion("v1")
	secret.SetKind("Secret")
	secret.SetName("login")
	return archive{Cluster: string(raw), Objects: []unstructured.Unstructured{secret}}.encode()
}

func TestFrozenArchive(t *testing.T) {
	frozen.Each(t, "standalone/backup.json.gz", sampleArchive, func(t *testing.T, s frozen.Sample) {
		full, err := decodeFullBackup(s.Bytes)
		if err != nil {
			t.Fatal(err)
		}
		workloads := full.workloads()
		if len(full.others) != 1 || full.others[0].GetName() != "login" || len(workloads) != 2 {
			t.Fatalf("got %v and %v", full.others, workloads)
		}
		if g := workloads[1].(*v1alpha1.ResourceGroup); g.Spec.DesiredState != v1alpha1.DesiredOffline {
			t.Errorf("the group would start by itself: %+v", g.Spec)
		}
	})
}

func TestDamagedArchiveIsRefused(t *testing.T) {
	raw, err := sampleArchive()
	if err != nil {
		t.Fatal(err)
	}
	original, err := decodeFullBackup(raw)
	if err != nil {
		t.Fatal(err)
	}

	for i := range raw {
		if _, err := decodeFullBackup(raw[:i]); err == nil {
			t.Errorf("the first %d bytes are accepted", i)
		}

		// Some changes leave the content intact, such as those of gzip's timestamp or of a reference to repeated text.
		changed := bytes.Clone(raw)
		changed[i] ^= 0xff
		if got, err := decodeFullBackup(changed); err == nil && !reflect.DeepEqual(got, original) {
			t.Errorf("a change of byte %d is accepted, and changes the content", i)
		}
	}
}

func TestRepackedBackups(t *testing.T) {
	raw, sampleErr := sampleArchive()
	unzipped, unzipErr := decompress(raw)
	content, unpackErr := unpack(raw)
	var zipped bytes.Buffer
	w := gzip.NewWriter(&zipped)
	_, err := w.Write([]byte(content.Cluster))
	if err := errors.Join(sampleErr, unzipErr, unpackErr, err, w.Close()); err != nil {
		t.Fatal(err)
	}
	if full, err := decodeFullBackup(unzipped); err != nil || len(full.others) != 1 {
		t.Errorf("a decompressed full backup: %v, %v", full, err)
	}
	for _, word := range []string{"Secret", "login"} {
		if _, err := decodeFullBackup(bytes.ReplaceAll(unzipped, []byte(word), nil)); err == nil {
			t.Errorf("an object without %q is accepted", word)
		}
	}
	if _, err := decodeFullBackup(zipped.Bytes()); err != nil {
		t.Errorf("a compressed file of quorate backup: %v", err)
	}
}
