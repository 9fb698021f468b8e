package nested

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/controlplane"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/pki"
	"github.com/quorate/quorate/test/observe"
)

const (
	config  = "../../../../config"
	samples = config + "/samples/container-clusters"
)

var (
	bed  *beside.Bed
	must = beside.Must
)

func TestMain(m *testing.M) {
	os.Exit(beside.Main(m, lab.Options{Name: "nested", Hosts: 2}, samples+"/outer", func(ctx context.Context, b *beside.Bed) error {
		bed = b
		return b.Home(ctx)
	}))
}

func shell(t *testing.T, ctx context.Context, host, script string, args ...string) string {
	t.Helper()
	out, err := bed.Exec(ctx, host, append([]string{"sh", "-ec", script, "sh"}, args...)...)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", host, script, err, out)
	}
	return strings.TrimSpace(out)
}

// eventually waits until a script succeeds on a host.
func eventually(t *testing.T, ctx context.Context, host, what, script string) {
	t.Helper()
	must(t, observe.Wait(ctx, beside.Recovery, what, func(ctx context.Context) (bool, string, error) {
		out, err := bed.Exec(ctx, host, "sh", "-ec", script)
		return err == nil, out, nil
	}))
}

// prepareHosts gives each host a bridge on the clients' network, containerd and the nodes' image.
func prepareHosts(t *testing.T, ctx context.Context) {
	t.Helper()
	image := beside.SaveImage(t, nodeImage(t, ctx))
	for _, host := range bed.Hosts {
		shell(t, ctx, host, `ip link add br0 address $(cat /sys/class/net/lan0/address) type bridge; ip link set br0 up
for a in $(ip -o addr show dev lan0 scope global | awk '{print $4}'); do ip addr del $a dev lan0; ip addr add $a dev br0; done
ip link set lan0 master br0; mkdir -p /srv/quorate/shared-wiki /srv/quorate/shared-desk`)
		beside.RunContainerd(t, ctx, bed.Lab, host)
		beside.ImportImage(t, ctx, bed.Lab, host, image)
	}
}

// nodeImage has the agent, the application, and the ext4 tools with their libraries.
func nodeImage(t *testing.T, ctx context.Context) containertest.Image {
	t.Helper()
	image := containertest.Box("quorate.test/cluster-node:1")
	for _, program := range []string{"quorate-agent", "quorate-visits"} {
		image.Files["bin/"+program] = filepath.Join(os.Getenv("QUORATE_BIN"), program)
	}
	for _, tool := range []string{"mkfs.ext4", "e2fsck", "resize2fs"} {
		image.Files["bin/"+tool] = "/sbin/" + tool
		out, err := exec.CommandContext(ctx, "ldd", "/sbin/"+tool).Output()
		must(t, err)
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(out), -1) {
			image.Files[library[1:]] = library
		}
	}
	return image
}

// innerPlane is the control plane of the inner clusters: its own etcd, API server and manager, in the network of the lab's client host.
type innerPlane struct {
	*observe.Cluster
	dir       string
	urls      []string
	authority *pki.Authority
	// enter is the command that runs another in the client host's network.
	enter []string
	admin install.Kubectl
}

func startInnerPlane(t *testing.T, ctx context.Context) *innerPlane {
	t.Helper()
	pid, err := bed.PID(lab.Client)
	must(t, err)
	p := &innerPlane{dir: t.TempDir(), enter: []string{"nsenter", "--net", "--target", strconv.Itoa(pid)}}
	p.authority, err = pki.NewAuthority("inner")
	must(t, err)
	plane, err := controlplane.New(p.authority, lab.ControlPlaneDir(), p.dir, []controlplane.Server{{Host: lab.Client, IP: "10.77.2.250"}}, false)
	must(t, err)
	p.urls = plane.URLs("")
	p.startServers(t, plane)

	p.admin = install.Kubectl{Path: filepath.Join(p.dir, "kubectl"), Kubeconfig: plane.AdminKubeconfig(), CacheDir: filepath.Join(p.dir, "cache")}
	kubectl, err := filepath.Abs(plane.Kubectl())
	must(t, err)
	must(t, os.WriteFile(p.admin.Path, fmt.Appendf(nil, "#!/bin/sh\nexec %s %q \"$@\"\n", strings.Join(p.enter, " "), kubectl), 0o700))
	must(t, observe.Wait(ctx, 2*beside.Recovery, "the inner API server is ready", func(ctx context.Context) (bool, string, error) {
		err := p.admin.Run(ctx, "", "get", "--raw", "/readyz")
		return err == nil, fmt.Sprint(err), nil
	}))
	must(t, install.System(ctx, p.admin, config, "wiki"))
	must(t, p.admin.Run(ctx, fmt.Sprintf(innerObjects, p.secretOf(t, plane.AdminKubeconfig())), "apply", "-f", "-"))
	p.start(t, "manager", filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-manager"), "--kubeconfig", p.kubeconfig(t, install.Manager()))

	operator, err := clientcmd.BuildConfigFromFlags("", p.kubeconfig(t, install.Operator()))
	must(t, err)
	operator.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		return bed.Dial(ctx, lab.Client, network, address)
	}
	p.Cluster, err = observe.NewForConfig(operator, "demo")
	must(t, err)
	return p
}

// innerObjects are the Lease witness of wiki and the heartbeat key of blog.
const innerObjects = `
{apiVersion: v1, kind: Namespace, metadata: {name: quorate-witness}}
---
{apiVersion: v1, kind: Secret, metadata: {name: demo-witness, namespace: quorate-system}, stringData: {kubeconfig: %s}}
---
{apiVersion: v1, kind: Secret, metadata: {name: blog-heartbeat-key, namespace: quorate-system}, stringData: {key: 0123456789abcdef0123456789abcdef}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: inner-secrets, namespace: quorate-system}
rules: [{apiGroups: [""], resources: [secrets], resourceNames: [blog-heartbeat-key, demo-witness], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: inner-secrets, namespace: quorate-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: inner-secrets}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}]
`

// secretOf quotes a file's content for a manifest.
func (p *innerPlane) secretOf(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	must(t, err)
	return strconv.Quote(string(content))
}

// startServers runs etcd and the API server with the lab's flags, but with the machine's paths.
func (p *innerPlane) startServers(t *testing.T, plane *controlplane.ControlPlane) {
	t.Helper()
	paths := []string{"=/run/", "=" + p.dir + "/"}
	for _, bind := range plane.Binds() {
		paths = append(paths, bind.Target, bind.Source)
	}
	for _, process := range plane.Processes(lab.Client, true) {
		args := []string{filepath.Join(lab.ControlPlaneDir(), process.Name)}
		for _, arg := range process.Args[1:] {
			args = append(args, strings.NewReplacer(paths...).Replace(arg))
		}
		p.start(t, process.Name, args...)
	}
}

// start runs a program in the client host's network until the test ends.
func (p *innerPlane) start(t *testing.T, name string, args ...string) {
	t.Helper()
	runtime.LockOSThread() // the program dies with the thread that starts it
	log, err := os.Create(bed.LogFile(lab.Client, "inner-"+name))
	must(t, err)
	cmd := exec.CommandContext(t.Context(), p.enter[0], append(p.enter[1:], args...)...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // the context has killed it
		_ = log.Close()
	})
}

func (p *innerPlane) kubeconfig(t *testing.T, id pki.Identity) string {
	t.Helper()
	path := filepath.Join(p.dir, id.User+".kubeconfig")
	must(t, p.authority.WriteKubeconfig(path, p.urls, id))
	return path
}
