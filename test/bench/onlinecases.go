package bench

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/container/containertest"
	"github.com/quorate/quorate/pkg/resourcetype/ipaddress"
)

const (
	containerdSocket = "/run/containerd/containerd.sock"
	imageName        = "quorate.test/box:1"
	imageFile        = "/var/log/image.tar"
	unitName         = "bench.service"
	visits           = "/opt/quorate/bin/quorate-visits"
)

// onlineCase is a resource that is brought online by the agent's monitor, and the same by hand.
type onlineCase struct {
	// name of its objects, and what it is for people.
	name, what string
	spec       v1alpha1.ResourceSpec
	// check is how long the type waits on purpose.
	check time.Duration
	// byHand does the same with the ordinary command, undoes it, and returns how long the first took.
	byHand func(context.Context) (time.Duration, error)
}

func onlineCases() []onlineCase { return append(placeCases(), programCases()...) }

func specOf(kind v1alpha1.ResourceType, p v1alpha1.ResourceParameters) v1alpha1.ResourceSpec {
	return v1alpha1.ResourceSpec{Type: kind, ResourceParameters: p}
}

// placeCases are disks, addresses and names.
func placeCases() []onlineCase {
	size := resource.MustParse("64Mi")
	timing := ipaddress.DefaultTiming()
	duplicates := time.Duration(timing.Probes-1)*timing.ProbeInterval + timing.ProbeWait
	address := func(address string) v1alpha1.ResourceSpec {
		return specOf(v1alpha1.TypeIPAddress, v1alpha1.ResourceParameters{IPAddress: &v1alpha1.IPAddress{Network: "lan", Address: address}})
	}
	return []onlineCase{
		{
			name: "disk", what: "LoopbackDisk (reserved, ext4)", byHand: commands("mount -o loop /array/disk-1.img /mnt", "umount /mnt"),
			spec: specOf(v1alpha1.TypeLoopbackDisk, v1alpha1.ResourceParameters{LoopbackDisk: &v1alpha1.LoopbackDisk{
				File: "/array/disk-1.img", Size: &size, FSType: "ext4", MountPath: "/srv/quorate/disk",
			}}),
		},
		{
			name: "ip4", what: "IPAddress, IPv4", spec: address("10.77.2.201/24"), check: duplicates,
			byHand: commands("ip addr add 10.77.2.202/24 dev lan0", "ip addr del 10.77.2.202/24 dev lan0"),
		},
		{
			name: "ip6", what: "IPAddress, IPv6", spec: address("fd77:2::201/64"), check: duplicates,
			byHand: commands("ip addr add fd77:2::202/64 dev lan0 nodad", "ip addr del fd77:2::202/64 dev lan0"),
		},
		{
			name: "name", what: "NetworkName (registered in the background)",
			spec:   specOf(v1alpha1.TypeNetworkName, v1alpha1.ResourceParameters{NetworkName: &v1alpha1.NetworkName{Name: "bench"}}),
			byHand: func(context.Context) (time.Duration, error) { return 0, nil },
		},
	}
}

// programCases are all that run something.
func programCases() []onlineCase {
	application := func(a v1alpha1.GenericApplication) v1alpha1.ResourceSpec {
		return specOf(v1alpha1.TypeGenericApplication, v1alpha1.ResourceParameters{GenericApplication: &a})
	}
	web := []string{visits, "--listen", "127.0.0.1:8180", "--file", "/tmp/visits"}
	return []onlineCase{
		{
			name: "daemon", what: "GenericApplication, Daemon", byHand: process("", "/bin/sleep", "100000"),
			spec: application(v1alpha1.GenericApplication{Command: []string{"/bin/sleep", "100000"}}),
		},
		{
			name: "probed", what: "GenericApplication, Daemon until its port answers", byHand: process("127.0.0.1:8180", web...),
			spec: application(v1alpha1.GenericApplication{Command: web, Health: &v1alpha1.Health{IsAlive: &v1alpha1.Probe{TCP: &v1alpha1.TCPProbe{Port: 8180}}}}),
		},
		{
			name: "once", what: "GenericApplication, OneShot", byHand: commands("/bin/true", ""),
			spec: application(v1alpha1.GenericApplication{Command: []string{"/bin/true"}, Mode: v1alpha1.ApplicationOneShot}),
		},
		{
			name: "service", what: "GenericService", byHand: commands("systemctl start "+unitName, "systemctl stop "+unitName),
			spec: specOf(v1alpha1.TypeGenericService, v1alpha1.ResourceParameters{GenericService: &v1alpha1.GenericService{Unit: unitName}}),
		},
		{
			name: "ocf", what: "OCF, heartbeat/Dummy (its monitor, then its start)", byHand: dummy,
			spec: specOf(v1alpha1.TypeOCF, v1alpha1.ResourceParameters{OCF: &v1alpha1.OCF{
				Provider: "heartbeat", Agent: "Dummy", Parameters: []v1alpha1.NameValue{{Name: "state", Value: "/run/dummy-agent"}},
			}}),
		},
		{
			// By hand without a weight for the processor, whose controller a simulated host does not have.
			name: "container", what: "Container", byHand: commands(
				"ctr -n hand run -d --net-host --cpu-shares 0 "+imageName+" hand /bin/busybox sleep 100000",
				"ctr -n hand tasks kill -s KILL hand; ctr -n hand tasks rm -f hand; ctr -n hand containers rm hand",
			),
			spec: specOf(v1alpha1.TypeContainer, v1alpha1.ResourceParameters{Container: &v1alpha1.Container{
				Image: imageName, PullPolicy: v1alpha1.ContainerPullNever, Command: []string{"/bin/busybox", "sleep", "100000"},
				Stop: &v1alpha1.Stop{Signal: "SIGKILL"}, // the first process of a container takes no notice of SIGTERM
			}}),
		},
	}
}

// run runs one command, without a shell; words are apart by a space.
func run(ctx context.Context, command string, env ...string) error {
	words := strings.Fields(command)
	cmd := exec.CommandContext(ctx, words[0], words[1:]...)
	cmd.Env = append(os.Environ(), env...)
	var problems bytes.Buffer
	cmd.Stderr = &problems
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w: %s", command, err, strings.TrimSpace(problems.String()))
	}
	return nil
}

// commands times one command, and undoes it with others, which are apart by semicolons.
func commands(do, undo string) func(context.Context) (time.Duration, error) {
	return func(ctx context.Context) (time.Duration, error) {
		began := time.Now()
		err := run(ctx, do)
		took := time.Since(began)
		for command := range strings.SplitSeq(undo, ";") {
			if err == nil && command != "" {
				err = run(ctx, command)
			}
		}
		return took, err
	}
}

// process times a program until it runs, or until its address answers.
func process(address string, command ...string) func(context.Context) (time.Duration, error) {
	return func(ctx context.Context) (time.Duration, error) {
		began := time.Now()
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		if err := cmd.Start(); err != nil {
			return 0, fmt.Errorf("starting %s: %w", command[0], err)
		}
		for address != "" {
			conn, err := net.Dial("tcp", address)
			if err == nil {
				_ = conn.Close()
				break
			}
			if time.Since(began) > stateChange {
				return 0, err
			}
			time.Sleep(time.Millisecond)
		}
		took := time.Since(began)
		if err := cmd.Process.Kill(); err != nil {
			return 0, fmt.Errorf("ending %s: %w", command[0], err)
		}
		_ = cmd.Wait() // it was killed
		return took, nil
	}
}

// dummy runs the actions of the agent that every careful start begins with: is it there already, and start.
func dummy(ctx context.Context) (time.Duration, error) {
	const agent = "/usr/lib/ocf/resource.d/heartbeat/Dummy"
	env := []string{"OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=hand", "OCF_RESKEY_state=/run/dummy-hand"}
	began := time.Now()
	if err := run(ctx, agent+" monitor", env...); err == nil {
		return 0, fmt.Errorf("%s runs already", agent)
	}
	if err := run(ctx, agent+" start", env...); err != nil {
		return 0, err
	}
	took := time.Since(began)
	return took, run(ctx, agent+" stop", env...)
}

// startContainerd runs a containerd of this host's own until it is stopped, with the image for the monitor's containers and for those by hand.
func startContainerd(ctx context.Context) (stop func(), err error) {
	const config = "/run/containerd/config.toml"
	if err := os.MkdirAll("/run/containerd", 0o755); err != nil {
		return nil, fmt.Errorf("preparing containerd: %w", err)
	}
	if err := os.WriteFile(config, []byte(containertest.Config("/var/lib/containerd", "/run/containerd")), 0o600); err != nil {
		return nil, fmt.Errorf("preparing containerd: %w", err)
	}
	daemon := exec.CommandContext(ctx, "containerd", "-c", config)
	if err := daemon.Start(); err != nil {
		return nil, fmt.Errorf("starting containerd: %w", err)
	}
	stop = func() { _ = daemon.Process.Signal(syscall.SIGTERM); _ = daemon.Wait() }
	for began := time.Now(); run(ctx, "ctr --connect-timeout 1s version") != nil; time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > stateChange {
			stop()
			return nil, fmt.Errorf("containerd does not answer %s after its start", stateChange)
		}
	}
	for _, namespace := range []string{"quorate", "hand"} {
		if err := run(ctx, "ctr -n "+namespace+" images import "+imageFile); err != nil {
			stop()
			return nil, err
		}
	}
	return stop, nil
}
