package objects

import (
	"crypto/rand"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
)

// ClientNetwork names the network of the control plane's address.
const ClientNetwork = "lan"

// NewCluster returns the objects that a cluster starts with, in the order of their creation. They belong to the operator afterwards.
func NewCluster(first *v1alpha1.Node, networks []v1alpha1.ClusterNetwork) []client.Object {
	name := first.Spec.ClusterName
	key := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: v1alpha1.SystemNamespace, Name: name + "-heartbeat-key"},
		StringData: map[string]string{"key": rand.Text() + rand.Text()},
	}
	quorum := &v1alpha1.QuorumConfig{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       v1alpha1.QuorumConfigSpec{ClusterName: name, Mode: v1alpha1.QuorumNodeMajority},
	}
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: v1alpha1.ClusterSpec{
		Autonomy:  v1alpha1.AutonomyEnabled,
		Networks:  networks,
		Heartbeat: v1alpha1.Heartbeat{KeySecretRef: v1alpha1.SecretReference{Namespace: key.Namespace, Name: key.Name}},
		AllowedResourceTypes: []v1alpha1.AllowedResourceTypes{{
			Name:                 "workloads",
			Namespaces:           []string{metav1.NamespaceDefault},
			Types:                []string{"*"},
			Devices:              []string{"/dev/disk/by-id/*", "/dev/disk/by-partlabel/*", "/dev/*", "/dev/*/*", "/dev/*/*/*"},
			MountRoots:           []string{"/srv/quorate"},
			CheckpointRoots:      []string{"/etc"},
			MountOptions:         []string{"dirsync", "noatime", "noexec", "ro", "sync"},
			RequiredMountOptions: []string{"nosuid", "nodev"},
			ExclusivePaths:       true,
		}},
	}}
	return []client.Object{key, first, quorum, cluster}
}
