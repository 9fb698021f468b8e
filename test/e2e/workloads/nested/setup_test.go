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
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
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

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "nested", Hosts: 3}, ForeignHosts: []string{physicalHost},
	Samples: "container-clusters/outer", Timeout: 8 * time.Minute,
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

// prepareHosts gives each host a bridge on the clients' network, containerd and the nodes' image.
func prepareHosts(c *e2etest.Test) {
	c.Helper()
	image := beside.SaveImage(c.T, nodeImage(c))
	for _, host := range c.Hosts {
		c.Host(host).Run(`ip link add br0 address $(cat /sys/class/net/lan0/address) type bridge; ip link set br0 up
for a in $(ip -o addr show dev lan0 scope global | awk '{print $4}'); do ip addr del $a dev lan0; ip addr add $a dev br0; done
ip link set lan0 master br0; mkdir -p /srv/quorate/shared-wiki /srv/quorate/shared-desk`)
		beside.RunContainerd(c.T, c.Ctx, c.Lab, host)
		beside.ImportImage(c.T, c.Ctx, c.Lab, host, image)
	}
}

// nodeImage has the agent, the application, and the ext4 tools with their libraries.
func nodeImage(c *e2etest.Test) containertest.Image {
	c.Helper()
	image := containertest.Box("quorate.test/cluster-node:1")
	for _, program := range []string{"quorate-agent", "quorate-visits"} {
		image.Files["bin/"+program] = filepath.Join(os.Getenv("QUORATE_BIN"), program)
	}
	image.Files["opt/quorate/bin/quorate-visits"] = image.Files["bin/quorate-visits"]
	for _, tool := range []string{"mkfs.ext4", "e2fsck", "resize2fs"} {
		image.Files["bin/"+tool] = "/sbin/" + tool
		out, err := exec.CommandContext(c.Ctx, "ldd", "/sbin/"+tool).Output()
		c.Must(err)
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

func startInnerPlane(c *e2etest.Test) *innerPlane {
	c.Helper()
	pid, err := c.PID(lab.Client)
	c.Must(err)
	p := &innerPlane{dir: c.TempDir(), enter: []string{"nsenter", "--net", "--target", strconv.Itoa(pid)}}
	p.authority, err = pki.NewAuthority("inner")
	c.Must(err)
	plane, err := controlplane.New(p.authority, lab.ControlPlaneDir(), p.dir, []controlplane.Server{{Host: lab.Client, IP: "10.77.2.250"}}, false)
	c.Must(err)
	p.urls = plane.URLs("")
	p.startServers(c, plane)

	p.admin = install.Kubectl{Path: filepath.Join(p.dir, "kubectl"), Kubeconfig: plane.AdminKubeconfig(), CacheDir: filepath.Join(p.dir, "cache")}
	kubectl, err := filepath.Abs(plane.Kubectl())
	c.Must(err)
	c.Must(os.WriteFile(p.admin.Path, fmt.Appendf(nil, "#!/bin/sh\nexec %s %q \"$@\"\n", strings.Join(p.enter, " "), kubectl), 0o700))
	c.Within(2*beside.Recovery).Eventually("the inner API server is ready", func(ctx context.Context) error { return p.admin.Run(ctx, "", "get", "--raw", "/readyz") })
	c.Must(install.System(c.Ctx, p.admin, config, "wiki"))
	c.Must(p.admin.Run(c.Ctx, fmt.Sprintf(innerObjects, p.secretOf(c, plane.AdminKubeconfig())), "apply", "-f", "-"))
	p.start(c, "manager", filepath.Join(os.Getenv("QUORATE_BIN"), "quorate-manager"), "--kubeconfig", p.kubeconfig(c, install.Manager()))

	operator, err := clientcmd.BuildConfigFromFlags("", p.kubeconfig(c, install.Operator()))
	c.Must(err)
	operator.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		return c.Dial(ctx, lab.Client, network, address)
	}
	p.Cluster, err = observe.NewForConfig(operator, "demo")
	c.Must(err)
	return p
}

// innerObjects are the Lease witness of wiki and the heartbeat keys of blog and forum.
const innerObjects = `
{apiVersion: v1, kind: Namespace, metadata: {name: quorate-witness}}
---
{apiVersion: v1, kind: Secret, metadata: {name: demo-witness, namespace: quorate-system}, stringData: {kubeconfig: %s}}
---
{apiVersion: v1, kind: Secret, metadata: {name: blog-heartbeat-key, namespace: quorate-system}, stringData: {key: 0123456789abcdef0123456789abcdef}}
---
{apiVersion: v1, kind: Secret, metadata: {name: forum-heartbeat-key, namespace: quorate-system}, stringData: {key: fedcba9876543210fedcba9876543210}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: inner-secrets, namespace: quorate-system}
rules: [{apiGroups: [""], resources: [secrets], resourceNames: [blog-heartbeat-key, forum-heartbeat-key, demo-witness], verbs: [get, list, watch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: inner-secrets, namespace: quorate-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: inner-secrets}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}]
`

// secretOf quotes a file's content for a manifest.
func (p *innerPlane) secretOf(c *e2etest.Test, file string) string {
	c.Helper()
	return strconv.Quote(c.ReadFile(file))
}

// startServers runs etcd and the API server with the lab's flags, but with the machine's paths.
func (p *innerPlane) startServers(c *e2etest.Test, plane *controlplane.ControlPlane) {
	c.Helper()
	paths := []string{"=/run/", "=" + p.dir + "/"}
	for _, bind := range plane.Binds() {
		paths = append(paths, bind.Target, bind.Source)
	}
	for _, process := range plane.Processes(lab.Client, true) {
		args := []string{filepath.Join(lab.ControlPlaneDir(), process.Name)}
		for _, arg := range process.Args[1:] {
			args = append(args, strings.NewReplacer(paths...).Replace(arg))
		}
		p.start(c, process.Name, args...)
	}
}

// start runs a program in the client host's network until the test ends.
func (p *innerPlane) start(c *e2etest.Test, name string, args ...string) {
	c.Helper()
	runtime.LockOSThread() // the program dies with the thread that starts it
	log, err := os.Create(c.LogFile(lab.Client, "inner-"+name))
	c.Must(err)
	cmd := exec.CommandContext(c.Context(), p.enter[0], append(p.enter[1:], args...)...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	c.Must(cmd.Start())
	c.Cleanup(func() {
		_ = cmd.Wait() // the context has killed it
		_ = log.Close()
	})
}

func (p *innerPlane) kubeconfig(c *e2etest.Test, id pki.Identity) string {
	c.Helper()
	path := filepath.Join(p.dir, id.User+".kubeconfig")
	c.Must(p.authority.WriteKubeconfig(path, p.urls, id))
	return path
}
