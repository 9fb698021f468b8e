package adoption

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/outside"
	"github.com/quorate/quorate/internal/outside/outsidetest"
	"github.com/quorate/quorate/internal/typespec"
	"github.com/quorate/quorate/pkg/decision/decisiontest"
	"github.com/quorate/quorate/pkg/snapshot"
)

const dataDirectory = "/var/lib/erp"

// world is a host with a service or a guest, and a cluster whose agents obey at once. Its group has passed the checks.
type world struct {
	client.Client
	t       *testing.T
	objects *snapshot.Objects

	// The original workload. Its data changes at each call while it runs.
	running, enabled bool
	original, copied int
	// committed says that the original directory is set aside, or that the domain is undefined.
	committed bool
	// comesBack has something start the original once during a copy, and stop it again before the next attempt.
	comesBack bool
}

func newWorld(t *testing.T, isMachine bool) *world {
	w := &world{t: t, objects: decisiontest.Large(2, 1), running: true, enabled: true, original: 1}
	w.objects.Resources = w.objects.Resources[:2]
	g, disk, workload := w.objects.Groups[0], w.objects.Resources[0], w.objects.Resources[1]
	g.Status.Owner = "node-01"
	g.UID = "group"

	begun := record{Phase: copying, Node: "node-01", Unit: "erp.service", Directory: dataDirectory, Disk: groupDevice}
	file := &v1alpha1.LoopbackDisk{File: groupDevice, MountPath: dataDirectory + ".adopting"}
	workload.Spec.ResourceParameters = v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{}}
	if isMachine {
		begun = record{Phase: copying, Node: "node-01", Domain: "erp"}
		file.MountPath = ""
		workload.Spec.ResourceParameters = v1alpha1.ResourceParameters{VirtualMachine: &v1alpha1.VirtualMachine{
			Disks: []v1alpha1.VirtualMachineDisk{{Target: "vda", Resource: disk.Name}},
		}}
	}
	disk.Spec.ResourceParameters = v1alpha1.ResourceParameters{LoopbackDisk: file}
	workload.Spec.DesiredState = v1alpha1.DesiredOffline
	workload.Status = v1alpha1.ResourceStatus{}

	w.setRecord(begun)
	w.obey(disk)
	return w
}

func (w *world) setRecord(r record) {
	raw, _ := json.Marshal(r)
	metav1.SetMetaDataAnnotation(&w.objects.Groups[0].ObjectMeta, annotation, string(raw))
}

func (w *world) obey(r *v1alpha1.Resource) {
	r.Status.Node = "node-01"
	r.Status.ObservedGeneration = r.Generation
	r.Status.State = v1alpha1.ResourceOffline
	if r.Spec.DesiredState != v1alpha1.DesiredOffline {
		r.Status.State = v1alpha1.ResourceOnline
		r.Status.Provisioned = true
	}
}

func (w *world) read(ctx context.Context) (*snapshot.Objects, error) {
	return outside.Do(ctx, outside.Call{Kind: outside.Read, Name: "objects"}, func() (*snapshot.Objects, error) {
		o := *w.objects
		o.Groups = slices.Clone(o.Groups)
		o.Resources = slices.Clone(o.Resources)
		return &o, nil
	})
}

func (w *world) Patch(ctx context.Context, o client.Object, _ client.Patch, _ ...client.PatchOption) error {
	return outside.Run(ctx, outside.Call{Kind: outside.Peer, Name: "patch", Args: []string{o.GetName()}}, func() error {
		switch o := o.(type) {
		case *v1alpha1.ResourceGroup:
			w.objects.Groups[0] = o
		case *v1alpha1.Resource:
			w.obey(o)
			at := slices.IndexFunc(w.objects.Resources, func(r *v1alpha1.Resource) bool { return r.Name == o.Name })
			w.objects.Resources[at] = o
		}
		return nil
	})
}

func (w *world) servesInGroup() bool { return w.objects.Resources[1].Status.Provisioned }

func (w *world) check() {
	if w.servesInGroup() && (w.running || w.enabled || !w.committed || w.copied != w.original) {
		w.t.Errorf("the group runs the workload: original running=%t enabled=%t committed=%t, copy %d of %d",
			w.running, w.enabled, w.committed, w.copied, w.original)
	}
}

func (w *world) answer(_ context.Context, call outside.Call) (any, error) {
	if w.running {
		w.original++
	}
	w.check()
	switch call.Name {
	case "systemctl":
		return w.systemctl(call.Args)
	case "virsh":
		return w.virsh(call.Args[3:])
	case "qemu-img":
		return `{"virtual-size": 1}`, nil
	}
	return nil, outsidetest.ErrReal
}

func (w *world) systemctl(args []string) (string, error) {
	switch args[0] {
	case "show":
		if args[1] == "--value" {
			return "", nil
		}
		active := map[bool]string{true: "active", false: "inactive"}[w.running]
		enabled := map[bool]string{true: "enabled", false: "disabled"}[w.enabled]
		return "ActiveState=" + active + "\nUnitFileState=" + enabled + "\n", nil
	case "is-active":
		if !w.running {
			return "", errors.New("exit status 3")
		}
	case "start", "stop":
		w.running = args[0] == "start"
	case "enable":
		w.enabled = true
	case "disable":
		w.enabled = false
		w.running = false
	}
	return "", nil
}

func (w *world) virsh(args []string) (string, error) {
	switch args[0] {
	case "list":
		listed := map[string]bool{"--name": w.running, "--persistent": !w.committed, "--autostart": w.enabled}
		if listed[args[len(args)-1]] {
			return "erp\n", nil
		}
	case "dumpxml":
		return (&fakeLibvirt{}).definition(w.t.Context(), "")
	case "autostart":
		w.enabled = !slices.Contains(args, "--disable")
	case "start", "shutdown":
		w.running = args[0] == "start"
	case "undefine":
		w.committed = true
	}
	return "", nil
}

func (w *world) copy() error {
	return outside.Change("copy", "data", func() error {
		if w.servesInGroup() || w.committed {
			w.t.Error("the disk is overwritten after it has become the only current copy")
		}
		w.copied = w.original
		w.running = w.running || w.comesBack
		w.comesBack = false
		return nil
	})
}

// modelHost runs the real code for systemd and libvirt, and replaces that for files.
type modelHost struct {
	linux
	libvirt
	w *world
}

func (modelHost) lock(context.Context) (func(), error)                       { return func() {}, nil }
func (modelHost) isMounted(string) bool                                      { return true }
func (modelHost) checkRoom(typespec.RawDisk, int64, bool) error              { return nil }
func (h modelHost) copyData(context.Context, string, string) error           { return h.w.copy() }
func (h modelHost) copyImage(context.Context, image, typespec.RawDisk) error { return h.w.copy() }

func (modelHost) keep(context.Context, string, string, []string) error {
	return outside.Change("keep", "definition", func() error { return nil })
}

func (h modelHost) isSetAside(path, _ string) (bool, error) {
	return outside.Observe("kept", path, func() (bool, error) { return h.w.committed, nil })
}

func (h modelHost) setAside(path, _, _ string) error {
	return outside.Change("set-aside", path, func() error {
		h.w.committed = true
		return nil
	})
}

// repeat runs the command for the recorded adoption.
func (w *world) repeat(ctx context.Context) error {
	g := w.objects.Groups[0]
	a := &Adoption{host: modelHost{w: w}, group: snapshot.Key(g), uid: g.Identity()}
	if err := json.Unmarshal([]byte(g.Annotations[annotation]), &a.record); err != nil {
		return err
	}

	var steps procedure = a
	if a.Domain != "" {
		steps = &Machine{Adoption: a, hypervisor: modelHost{w: w}, devices: []string{groupDevice}}
	}
	_, err := a.resume(ctx, Session{API: w, Read: w.read, Out: io.Discard, Timeout: time.Minute}, steps)
	return err
}

func (w *world) explore(run *outsidetest.Run) {
	var err error
	command := func(ctx context.Context) { err = w.repeat(ctx) }
	first := run.Start("command", w.answer)
	first.Do(command)
	run.Heal()

	// A lasting fault may strike the undo too.
	fault, _, _ := run.Struck()
	mustUndo := !first.Crashed() && !w.committed && fault.Lasts == 0 && !strings.Contains(fmt.Sprint(err), "was started")
	if mustUndo && (!w.running || !w.enabled) {
		w.t.Errorf("the command has failed with %v, and left the original stopped or disabled", err)
	}

	w.running = w.enabled // the host reboots
	w.comesBack = false
	if Unfinished(w.objects.Groups[0]) {
		if run.Start("command", w.answer).Do(command); err != nil {
			w.t.Fatal(err)
		}
	}
	if w.check(); !w.servesInGroup() || Unfinished(w.objects.Groups[0]) {
		w.t.Error("the adoption is not complete")
	}
}

func TestOutsideCalls(t *testing.T) {
	for name, c := range map[string]struct{ isMachine, comesBack bool }{
		"service": {}, "service-that-returns": {comesBack: true},
		"machine": {isMachine: true}, "machine-that-returns": {isMachine: true, comesBack: true},
	} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Explore(t, outsidetest.Options{}, func(t *testing.T, run *outsidetest.Run) {
				w := newWorld(t, c.isMachine)
				w.comesBack = c.comesBack
				w.explore(run)
			})
		})
	}
}

func TestOutdatedRecordChangesNothing(t *testing.T) {
	hasRun := func(w *world, _ *record) { w.objects.Resources[1].Status.Provisioned = true }
	for name, c := range map[string]struct {
		isMachine bool
		since     func(*world, *record)
		want      string
	}{
		"the service has run": {false, hasRun, "cannot continue"},
		"the guest has run":   {true, hasRun, "cannot continue"},
		"the group has served since the checks": {false, func(w *world, r *record) {
			r.Phase = checking
			hasRun(w, r)
		}, "cannot continue"},
		"another disk":  {false, func(_ *world, r *record) { r.Disk = "/array/blank.img" }, "the disk was"},
		"another group": {false, func(_ *world, r *record) { r.GroupUID = "former" }, "UID was former"},
		"undefined by hand while it runs": {true, func(w *world, r *record) {
			r.Phase = undefining
			w.committed = true
		}, "out of date"},
	} {
		t.Run(name, func(t *testing.T) {
			outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
				w := newWorld(t, c.isMachine)
				var r record
				json.Unmarshal([]byte(w.objects.Groups[0].Annotations[annotation]), &r)
				c.since(w, &r)
				w.setRecord(r)
				unchecked := func(_ context.Context, call outside.Call) (any, error) {
					switch call.Name {
					case "virsh":
						return w.virsh(call.Args[3:])
					case "systemctl":
						return w.systemctl(call.Args)
					case "qemu-img":
						return `{"virtual-size": 1}`, nil
					}
					return nil, outsidetest.ErrReal
				}

				var err error
				run.Start("command", unchecked).Do(func(ctx context.Context) { err = w.repeat(ctx) })

				if !strings.Contains(fmt.Sprint(err), c.want) || w.copied != 0 || !w.running {
					t.Errorf("got %v, with copy %d and running=%t", err, w.copied, w.running)
				}
			})
		})
	}
}

// unlistableHost cannot list the service's directory, which therefore looks empty, and its disk has files.
type unlistableHost struct{ modelHost }

func (unlistableHost) checkDisk(string, *directory) error { return errOtherData }

func (unlistableHost) inspect(string) (*directory, error) {
	return &directory{empty: true}, outsidetest.ErrInjected
}

func TestUnlistableDirectoryIsNotEmpty(t *testing.T) {
	outsidetest.Once(t, func(t *testing.T, run *outsidetest.Run) {
		w := newWorld(t, false)
		a := &Adoption{
			record:  record{Phase: checking, Node: "node-01", Directory: dataDirectory},
			Session: Session{API: w, Read: w.read, Out: io.Discard, Timeout: time.Minute},
			host:    unlistableHost{modelHost{w: w}}, group: snapshot.Key(w.objects.Groups[0]),
		}

		var err error
		run.Start("command", w.answer).Do(func(ctx context.Context) { _, err = a.check(ctx) })

		if !errors.Is(err, outsidetest.ErrInjected) || w.committed {
			t.Errorf("got %v, and the directory is set aside: %t", err, w.committed)
		}
	})
}
