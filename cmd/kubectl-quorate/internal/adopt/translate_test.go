package adopt

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	specs "github.com/opencontainers/runtime-spec/specs-go"
	"sigs.k8s.io/yaml"
)

// ledger is a container of `ctr run`, as `ctr containers info` describes it.
func ledger(t *testing.T) *original {
	t.Helper()
	raw, err := os.ReadFile("testdata/ledger.json")
	if err != nil {
		t.Fatal(err)
	}
	o := &original{ref: ref{"default", "ledger"}, running: true, sources: map[string]source{
		"/srv/ledger": {path: "/srv/ledger", isDir: true},
	}}
	if err := json.Unmarshal(raw, o); err != nil {
		t.Fatal(err)
	}
	return o
}

func (o *original) bind(from source, target string) {
	o.sources["/link"+target] = from
	o.Spec.Mounts = append(o.Spec.Mounts, specs.Mount{Source: "/link" + target, Destination: target, Options: []string{"rbind", "ro"}})
}

func TestTranslate(t *testing.T) {
	o := ledger(t)
	o.Labels[labelStopSignal] = "QUIT"
	o.Spec.Process.User = specs.User{UID: 999, GID: 998, AdditionalGids: []uint32{998}}
	o.Spec.Process.Capabilities.Bounding = o.Spec.Process.Capabilities.Bounding[1:]
	o.Spec.Process.Env = append(o.Spec.Process.Env, "GREETING=a=b")
	o.Spec.Linux.Resources.Memory = &specs.LinuxMemory{Limit: new(int64(64 << 20))}
	o.Spec.Linux.Resources.CPU = &specs.LinuxCPU{Quota: new(int64(50_000)), Period: new(uint64(100_000))}
	o.bind(source{path: "/etc/ledger.conf"}, "/etc/app.conf")
	o.bind(source{path: "/opt/assets", isDir: true}, "/assets")
	got, err := translate(o, "copy", false)
	if err != nil {
		t.Fatal(err)
	}
	const want = `command:
- /bin/sh
- /serve
dropCapabilities:
- CHOWN
env:
- name: PATH
  value: /bin
- name: GREETING
  value: a=b
limits:
  cpu: 500m
  memory: 64Mi
mounts:
- path: /
  subPath: copy/rootfs
- path: /data
  subPath: copy/mount-1
- path: /assets
  readOnly: true
  subPath: copy/mount-2
stop:
  signal: SIGQUIT
user: 999:998
workingDir: /data
`
	if text, _ := yaml.Marshal(got.container); string(text) != want {
		t.Errorf("got:\n%s", text)
	}
	if len(got.files) != 1 || got.files[0].from != "/etc/ledger.conf" || got.files[0].to != "/etc/app.conf" {
		t.Errorf("the files are %v", got.files)
	}
}

func TestSystemdBecomesAWholeServer(t *testing.T) {
	o := ledger(t)
	o.Labels[labelStopSignal] = "SIGRTMIN+3"
	o.Spec.Process.Args = []string{"/sbin/init"}
	o.bind(source{path: "/sys/fs/cgroup", isDir: true}, "/sys/fs/cgroup")
	o.Spec.Mounts = append(o.Spec.Mounts, specs.Mount{Type: "tmpfs", Destination: "/run/lock"})
	got, err := translate(o, "copy", false)
	if err != nil {
		t.Fatal(err)
	}
	if c := got.container; !c.Init || c.Stop != nil || got.signal != "SIGRTMIN+3" || len(c.Mounts) != 2 {
		t.Errorf("got %+v, stopped by %s", c, got.signal)
	}
}

func TestRefusalsNameWhatWouldBeLost(t *testing.T) {
	namespace := func(ns specs.LinuxNamespace) func(*original) {
		return func(o *original) { o.Spec.Linux.Namespaces = append(o.Spec.Linux.Namespaces, ns) }
	}
	mount := func(from source, target string) func(*original) { return func(o *original) { o.bind(from, target) } }
	for want, spoil := range map[string]func(*original){
		"not a Linux container":       func(o *original) { o.Spec = nil },
		"the flag --rm":               func(o *original) { o.removesItself = true },
		"would delete its files":      func(o *original) { o.Labels[labelAutoRemove] = "true" },
		"the runtime kata":            func(o *original) { o.Runtime.Name = "kata" },
		"not a snapshot":              func(o *original) { o.SnapshotKey = "" },
		"a terminal":                  func(o *original) { o.Spec.Process.Terminal = true },
		"the AppArmor profile strict": func(o *original) { o.Spec.Process.ApparmorProfile = "strict" },
		"the sysctl kernel.msgmax":    func(o *original) { o.Spec.Linux.Sysctl = map[string]string{"kernel.msgmax": "1"} },
		"the device /dev/fuse":        func(o *original) { o.Spec.Linux.Devices = []specs.LinuxDevice{{Path: "/dev/fuse"}} },
		"the hook /bin/gpu":           func(o *original) { o.Spec.Hooks = &specs.Hooks{Poststop: []specs.Hook{{Path: "/bin/gpu"}}} },
		"the limit RLIMIT_CORE":       func(o *original) { o.Spec.Process.Rlimits[0].Type = "RLIMIT_CORE" },
		"a cpuset":                    func(o *original) { o.Spec.Linux.Resources.CPU = &specs.LinuxCPU{Cpus: "0"} },
		"the host's pid namespace":    func(o *original) { o.Spec.Linux.Namespaces = nil },
		"the capabilities CAP_BPF":    func(o *original) { o.Spec.Process.Capabilities.Bounding[0] = "CAP_BPF" },
		"the supplementary group 44":  func(o *original) { o.Spec.Process.User = specs.User{UID: 1, AdditionalGids: []uint32{44}} },
		"the tmpfs mount on /cache":   func(o *original) { o.Spec.Mounts = []specs.Mount{{Type: "tmpfs", Destination: "/cache"}} },

		"a user namespace":                     namespace(specs.LinuxNamespace{Type: specs.UserNamespace}),
		"its own network without an address":   namespace(specs.LinuxNamespace{Type: specs.NetworkNamespace}),
		"the shared network namespace /run/ns": namespace(specs.LinuxNamespace{Type: specs.NetworkNamespace, Path: "/run/ns"}),
		"the host's own / on /host":            mount(source{path: "/", isDir: true}, "/host"),
		"the host's own /run/dbus on /bus":     mount(source{path: "/run/dbus", isDir: true}, "/bus"),
		"the mount on /socket: a socket":       mount(source{unfit: "a socket"}, "/socket"),
		"shares files with another mount":      mount(source{path: "/srv/ledger/logs", isDir: true}, "/logs"),
		"/data/conf, which is mounted inside":  mount(source{path: "/etc/conf"}, "/data/conf"),
	} {
		o := ledger(t)
		spoil(o)
		if _, err := translate(o, "copy", false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestCheckRef(t *testing.T) {
	for text, want := range map[string]string{
		"ledger": "", "apps/a_b.c": "", "moby/x": "Docker manages", "k8s.io/x": "Kubernetes manages", "quorate/x": "Quorate manages",
		"--all": "not a container", "a/b/c": "not a container", "": "not a container",
	} {
		if err := checkRef(parseRef(text)); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: want %q, got %v", text, want, err)
		}
	}
}
