// Package fileserver creates file-server groups in a lab and runs smbclient and libnfs against them. The share tests and the
// benchmarks use it. The lab needs the manifests of config/samples/demo and the packages of `hack/setup.sh servers`.
package fileserver

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/protocol"
	"github.com/quorate/quorate/test/observe"
)

const (
	clusterName = "demo"
	namespace   = protocol.SampleNamespace
	// Timeout bounds every wait for the cluster. It is generous, for busy machines.
	Timeout = 2 * time.Minute
)

// Group is a file server without its shares. Its resources are NAME-disk, NAME-ip and NAME-name.
type Group struct {
	// Name is the name of the group and its network name.
	Name string
	// Address is a free address in 10.77.2.0/24.
	Address string
	// Disk is the number of a shared disk. The demo's groups use 1 and 2.
	Disk int
	// Owners are the only hosts that may run the group, in order of preference; all hosts if empty.
	Owners []string
}

// Path is the absolute path of a directory on the group's disk, or of its mount point if dir is empty.
func (g Group) Path(dir string) string {
	if dir == "" {
		return "/srv/quorate/" + g.Name
	}
	return g.Path("") + "/" + dir
}

// Objects returns the group with its disk, address and network name.
func (g Group) Objects(diskSize int64) []client.Object {
	group := &v1alpha1.ResourceGroup{
		ObjectMeta: meta(g.Name), Spec: v1alpha1.ResourceGroupSpec{ClusterName: clusterName, PreferredOwners: g.Owners},
	}
	disk := g.Resource("disk", v1alpha1.TypeLoopbackDisk)
	disk.Spec.PossibleOwners = g.Owners
	disk.Spec.LoopbackDisk = &v1alpha1.LoopbackDisk{
		File: fmt.Sprintf("/array/disk-%d.img", g.Disk), Size: resource.NewQuantity(diskSize, resource.BinarySI), FSType: "ext4", MountPath: g.Path(""),
	}
	ip := g.Resource("ip", v1alpha1.TypeIPAddress)
	ip.Spec.IPAddress = &v1alpha1.IPAddress{Network: "lan", Address: g.Address + "/24", TickleACKs: true}
	name := g.Resource("name", v1alpha1.TypeNetworkName, "ip")
	name.Spec.NetworkName = &v1alpha1.NetworkName{Name: g.Name}
	return []client.Object{group, disk, ip, name}
}

// Resource returns the resource NAME-suffix of the group, without parameters. dependsOn lists the suffixes of its dependencies.
func (g Group) Resource(suffix string, kind v1alpha1.ResourceType, dependsOn ...string) *v1alpha1.Resource {
	r := &v1alpha1.Resource{ObjectMeta: meta(g.Name + "-" + suffix), Spec: v1alpha1.ResourceSpec{GroupName: g.Name, Type: kind}}
	for _, dependency := range dependsOn {
		r.Spec.DependsOn = append(r.Spec.DependsOn, v1alpha1.Dependency{Name: g.Name + "-" + dependency})
	}
	return r
}

// Share returns the resource NAME-share, which shares the directory of that name. The caller may change it before creating it.
func (g Group) Share(share string, with v1alpha1.ShareProtocol) *v1alpha1.Resource {
	r := g.Resource(share, v1alpha1.TypeFileShare, "disk", "ip", "name")
	r.Spec.FileShare = &v1alpha1.FileShare{Protocol: with, Path: g.Path(share), ShareName: share}
	return r
}

// SMBShare is Share for SMB, with the users of a Secret.
func (g Group) SMBShare(share, usersSecret string) *v1alpha1.Resource {
	r := g.Share(share, v1alpha1.ShareSMB)
	r.Spec.FileShare.SMB = &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: usersSecret}}
	return r
}

func meta(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Name: name, Namespace: namespace} }

// Lab is a running lab with an operator's view of its cluster.
type Lab struct {
	*lab.Lab
	Cluster *observe.Cluster
}

// Start permits file shares in the Cluster, creates the group and waits until it is online. diskSize is the lab's
// Options.DiskSize. It then creates dirs on the disk, writable for everybody.
func (l Lab) Start(ctx context.Context, g Group, diskSize int64, dirs ...string) error {
	if err := l.allowShares(ctx); err != nil {
		return err
	}
	if err := l.Add(ctx, g.Objects(diskSize)...); err != nil {
		return err
	}
	for _, dir := range dirs {
		if _, err := l.OnOwner(ctx, g, "sh", "-ec", `mkdir -p -m 777 "$0"; sync -f "$0"`, g.Path(dir)); err != nil {
			return err
		}
	}
	return nil
}

// Add creates objects and waits until the resources among them are online.
func (l Lab) Add(ctx context.Context, objects ...client.Object) error {
	for _, object := range objects {
		if err := l.Cluster.Create(ctx, object); err != nil {
			return fmt.Errorf("creating %s: %w", object.GetName(), err)
		}
	}
	for _, object := range objects {
		if _, ok := object.(*v1alpha1.Resource); !ok {
			continue
		}
		if err := l.WaitOnline(ctx, object.GetName()); err != nil {
			return err
		}
	}
	return nil
}

// Remove deletes an object and waits until it is gone.
func (l Lab) Remove(ctx context.Context, object client.Object) error {
	if err := l.Cluster.Delete(ctx, object); err != nil {
		return err
	}
	return observe.Wait(ctx, Timeout, object.GetName()+" is deleted", func(ctx context.Context) (bool, string, error) {
		err := l.Cluster.Get(ctx, client.ObjectKeyFromObject(object), object)
		return apierrors.IsNotFound(err), fmt.Sprint("finalizers ", object.GetFinalizers()), client.IgnoreNotFound(err)
	})
}

// WaitOnline waits until a resource is online.
func (l Lab) WaitOnline(ctx context.Context, name string) error {
	return observe.Wait(ctx, Timeout, "resource "+name+" is online", func(ctx context.Context) (bool, string, error) {
		r, err := l.Cluster.Resource(ctx, name)
		if err != nil {
			return false, "", err
		}
		s := r.Status
		return s.State == v1alpha1.ResourceOnline, fmt.Sprintf("%s (%s: %s), conditions %v", s.State, s.Reason, s.Message, s.Conditions), nil
	})
}

// Owner returns the host to which the group is assigned.
func (l Lab) Owner(ctx context.Context, g Group) (string, error) {
	group, err := l.Cluster.Group(ctx, g.Name)
	if err != nil {
		return "", err
	}
	if group.Status.Assignment == nil || group.Status.Assignment.Node == "" {
		return "", fmt.Errorf("no owner: %s", observe.Describe(group))
	}
	return group.Status.Assignment.Node, nil
}

// OnOwner runs a command on the group's owner and returns its output.
func (l Lab) OnOwner(ctx context.Context, g Group, command ...string) (string, error) {
	owner, err := l.Owner(ctx, g)
	if err != nil {
		return "", err
	}
	return l.Exec(ctx, owner, command...)
}

// StartRPCBind starts rpcbind, which NFSv3 needs, on a host. It runs until the host loses power.
func (l Lab) StartRPCBind(ctx context.Context, host string) error {
	const start = "if grep -qx systemd /proc/1/comm; then systemctl start rpcbind; else mkdir -p /run/rpcbind; rpcbind; fi"
	if _, err := l.Exec(ctx, host, "sh", "-ec", start); err != nil {
		return err
	}
	return observe.Wait(ctx, Timeout, "rpcbind answers on "+host, func(ctx context.Context) (bool, string, error) {
		_, err := l.Exec(ctx, host, "rpcinfo", "-p", "127.0.0.1")
		return err == nil, "", err
	})
}

func (l Lab) allowShares(ctx context.Context) error {
	c := &v1alpha1.Cluster{}
	if err := l.Cluster.Get(ctx, client.ObjectKey{Name: clusterName}, c); err != nil {
		return err
	}
	before, allowed := c.DeepCopy(), &c.Spec.AllowedResourceTypes[0]
	if slices.Contains(allowed.Types, string(v1alpha1.TypeFileShare)) {
		return nil
	}
	allowed.Types = append(allowed.Types, string(v1alpha1.TypeFileShare))
	return l.Cluster.Patch(ctx, c, client.MergeFrom(before))
}

// CreateSecret creates a Secret, with the Role that lets agents read it.
func (l Lab) CreateSecret(ctx context.Context, name string, data map[string]string) error {
	config, err := l.SetupConfig()
	if err != nil {
		return err
	}
	admin, err := observe.NewForConfig(config, namespace)
	if err != nil {
		return err
	}
	for _, object := range []client.Object{
		&corev1.Secret{ObjectMeta: meta(name), StringData: data},
		&rbacv1.Role{ObjectMeta: meta(name), Rules: []rbacv1.PolicyRule{
			{APIGroups: []string{""}, Resources: []string{"secrets"}, ResourceNames: []string{name}, Verbs: []string{"get"}},
		}},
		&rbacv1.RoleBinding{
			ObjectMeta: meta(name), RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: name},
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "Group", Name: "quorate:agents"}},
		},
	} {
		if err := admin.Create(ctx, object); err != nil {
			return fmt.Errorf("creating %T %s: %w", object, name, err)
		}
	}
	return nil
}
