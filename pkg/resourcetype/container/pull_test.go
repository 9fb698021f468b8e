package container

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
)

// TestPulled: a real containerd gets the image over HTTP when the host is looked over, and starts it when the registry is gone.
func TestPulled(t *testing.T) {
	r := newRig(t)
	image := containertest.Box("shop:1")
	image.Text = map[string]string{"etc/origin": "the registry"}
	registry := containertest.Registry(t, image)
	inst := r.instance("pulled", func(p *v1alpha1.Container) {
		p.Image, p.PullPolicy = registry.Listener.Addr().String()+"/shop:1", v1alpha1.ContainerPullIfNotPresent
		script("busybox cp /etc/origin /data/; exec busybox sleep 1000")(p)
	})
	typ := New(r.Socket)
	eventually(t, "the image is there", func() bool { return typ.Image(t.Context(), inst.Spec).State == v1alpha1.ImagePresent })
	registry.Close()
	r.online(typ, inst)
	eventually(t, "that image runs", has(r.disk+"/a/b/origin", "the registry"))
}

// TestHostPathReadOnly: a directory of the host is seen, and cannot be written.
func TestHostPathReadOnly(t *testing.T) {
	r, dir := newRig(t), t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "word"), []byte("seen\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r.online(New(r.Socket), r.instance("reader", func(p *v1alpha1.Container) {
		p.Mounts = append(p.Mounts, v1alpha1.ContainerMount{HostPath: dir, Path: "/host", ReadOnly: true})
		script("{ busybox cat /host/word; busybox touch /host/new || echo refused; } > /data/told; exec busybox sleep 1000")(p)
	}))
	eventually(t, "it reads and does not write", has(r.disk+"/a/b/told", "seen\nrefused\n"))
}

func has(path, want string) func() bool {
	return func() bool {
		got, err := os.ReadFile(path)
		return err == nil && string(got) == want
	}
}
