package standalone

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/hostview"
	"github.com/quorate/quorate/internal/proc"
)

// Backup writes everything that `init --from` needs. While the API is down, it reads this host's copies.
func Backup(ctx context.Context, out io.Writer, path string) error {
	content, err := collectArchive(ctx, out)
	if err != nil {
		return err
	}
	raw, err := content.encode()
	if err != nil {
		return err
	}
	full, err := decodeFullBackup(raw)
	if err != nil {
		return err
	}
	if info, err := os.Lstat(path); err == nil && (info.Size() > 0 || !info.Mode().IsRegular()) {
		old, err := readFullBackup(path)
		if err != nil || old.Cluster.Status.ClusterID != full.Cluster.Status.ClusterID {
			return fmt.Errorf("%s exists and is not a backup of this cluster: remove it, or choose another name", path)
		}
	}
	if err := durable.Replace(path, raw, 0o600); err != nil {
		return err
	}
	say(out, "Saved cluster %s to %s. The file has all Secrets, but no data or files of the workloads.",
		full.Cluster.Name, path)
	return nil
}

func collectArchive(ctx context.Context, out io.Writer) (archive, error) {
	if _, err := readMember(); err != nil {
		return archive{}, err
	}
	source := proc.Command{Path: "quorate-agent", Args: []string{"backup"}}
	if hostview.Listens(ctx, credentials.Servers()) {
		source.Path = "kubectl-quorate"
		source.Args = append(source.Args, "-", "--kubeconfig="+credentials.AdminKubeconfig())
		if err := Save(ctx); err != nil {
			return archive{}, err
		}
	} else {
		say(out, "The API is down, so this backup is made from this host's copies.")
	}
	var text, complaint bytes.Buffer
	source.Stdout = &text
	source.Stderr = &complaint
	if err := proc.Run(ctx, source); err != nil {
		return archive{}, fmt.Errorf("reading the cluster's objects: %w: %s", err, proc.Summary(complaint.String()))
	}
	copies, err := hostSaves.newest()
	return archive{Cluster: text.String(), Objects: slices.DeleteFunc(copies.Objects, belongsToCA)}, err
}

// belongsToCA is true for the keys and certificates of the API. A restored cluster gets a new CA, so that neither a
// former host nor a stolen backup gives access to it.
func belongsToCA(o unstructured.Unstructured) bool {
	secrets := []client.ObjectKey{objects.Key(objects.KeysSecret), objects.Key(objects.RotationSecret)}
	isKeys := o.GetKind() == "Secret" && slices.Contains(secrets, client.ObjectKeyFromObject(&o))
	ofKubernetes := o.GetNamespace() == metav1.NamespaceSystem || o.GetName() == "kube-root-ca.crt"
	return isKeys || o.GetKind() == "ConfigMap" && ofKubernetes
}
