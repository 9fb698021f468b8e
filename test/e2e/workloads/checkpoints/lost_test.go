package checkpoints

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestEmptiedDirectoryKeepsItsCheckpointAndACLs(t *testing.T) {
	p := startApp(bed.Begin(t), "emptied", v1alpha1.AutonomyDisabled)
	acls := p.run(a, "touch secret; chmod 600 secret; setfacl -m u:33:rw secret; setfacl -dm g:33:r .; getfacl -n . secret")
	p.change(a, "good", a, b)
	p.run(a, `mv "$PWD" "$PWD.old"; mkdir "$1"`)
	if r := p.awaitState(v1alpha1.CheckpointFailed); !strings.Contains(r.Status.Checkpoint.Message, v1alpha1.AcceptCheckpointAnnotation+"=") {
		t.Errorf("the message lacks the choices: %s", r.Status.Checkpoint.Message)
	}
	p.Move(p.name, b)
	p.awaitStart(b, "good")
	p.want(b, "getfacl -n . secret", acls)
}

const loopback = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: wiped, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: wiped, namespace: demo}
spec: {groupName: wiped, type: LoopbackDisk, loopbackDisk: {file: /array/disk-3.img, size: 64Mi, mountPath: /srv/quorate/wiped}}
`

// A host that has never had the disk knows from the Resource's status that it has held data.
func TestWipedLoopbackDiskIsNotFormattedAgain(t *testing.T) {
	p := &app{Test: bed.Begin(t), name: "wiped"}
	await := func(what string, met func(*v1alpha1.ResourceStatus) bool) {
		p.AwaitResource(p.name, what, func(r *v1alpha1.Resource) bool { return met(&r.Status) })
	}
	p.Create(loopback)
	await("the disk is provisioned", func(s *v1alpha1.ResourceStatus) bool { return s.Provisioned })
	disk := &v1alpha1.Resource{ObjectMeta: metav1.ObjectMeta{Name: p.name, Namespace: "demo"}}
	p.Patch(disk, `{"spec": {"desiredState": "Offline"}}`)
	await("the disk is offline", func(s *v1alpha1.ResourceStatus) bool { return s.State == v1alpha1.ResourceOffline })
	p.run(a, "dd if=/dev/zero of=/array/disk-3.img bs=1M count=$(($(stat -c %s /array/disk-3.img) >> 20)) conv=notrunc")
	p.Patch(disk, `{"spec": {"desiredState": "Online", "possibleOwners": ["node-b"]}}`)
	await("the start is refused", func(s *v1alpha1.ResourceStatus) bool {
		return s.Node == b && strings.Contains(s.Message, "has held data")
	})
}
