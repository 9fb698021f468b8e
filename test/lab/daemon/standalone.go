package daemon

import (
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/test/internal/form"
	"github.com/quorate/quorate/test/lab/enter"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/internal/labobjects"
	"github.com/quorate/quorate/test/lab/network"
	"github.com/quorate/quorate/test/lab/protocol"
)

const (
	arbiterHost   = "arbiter"
	arbiterNumber = 2
	// standaloneAddress is the virtual IP of a standalone cluster's API.
	standaloneAddress = "10.77.2.10"
	apiDiskSize       = 1 << 30
)

// initScript hides all networks but lan from init, so that manifests can give the others their own names and roles.
const initScript = `networkctl down hb0 mgmt0
quorate init --name "$1" --address ` + standaloneAddress + ` --disk "$2"
networkctl up hb0 mgmt0`

// printedCommand finds the command that one step of the installation prints for the next.
var printedCommand = regexp.MustCompile(`(?m)^ *quorate (join|witness) .*`)

func (d *Daemon) standalone() bool { return d.options.Install == form.Standalone }

// sharedDisks counts the disks of the array. A standalone cluster has one more, the last, for the data of its API.
func (d *Daemon) sharedDisks() int {
	if d.standalone() {
		return d.options.Disks + 1
	}
	return d.options.Disks
}

// formStandalone follows docs/standalone.md on hosts that have the packages installed.
func (d *Daemon) formStandalone(ctx context.Context) error {
	if err := os.Truncate(d.disks.Backing(d.sharedDisks()), apiDiskSize); err != nil {
		return err
	}
	nodes := d.nodes()
	first := nodes[0].name
	if _, err := d.shell(ctx, first, initScript, d.options.Cluster, d.diskStatus(d.sharedDisks()).File); err != nil {
		return err
	}
	if err := d.connectStandalone(ctx, first); err != nil {
		return err
	}
	d.setAPI(protocol.APIReady)
	d.story.say("quorate init has started the API server at %s", d.outside[0])
	for _, h := range nodes[1:] {
		if err := d.runPrinted(ctx, first, "quorate token", h.name); err != nil {
			return err
		}
		d.story.say("%s has joined", h.name)
	}
	admin := d.kubectl(d.layout.AdminKubeconfig())
	if err := admin.Run(ctx, "", "create", "namespace", protocol.SampleNamespace, "--save-config"); err != nil {
		return err
	}
	if err := admin.Run(ctx, labobjects.Roles(d.options.Cluster), "apply", "--server-side", "-f", "-"); err != nil {
		return err
	}
	// The arbiter comes last, because a QuorumConfig among the manifests would remove it.
	if err := d.applyManifests(ctx); err != nil {
		return err
	}
	register := "quorate-arbiter add lab --address " + network.ManagementAddress(arbiterNumber)
	return d.runPrinted(ctx, arbiterHost, register, first)
}

// runPrinted runs a script on one host, and the command that it prints on another.
func (d *Daemon) runPrinted(ctx context.Context, from, script, on string) error {
	out, err := d.shell(ctx, from, script)
	if err != nil {
		return err
	}
	command := printedCommand.FindString(out)
	if command == "" {
		return fmt.Errorf("on %s: %s printed no command: %s", from, script, out)
	}
	_, err = d.shell(ctx, on, command)
	return err
}

// connectStandalone has a member issue the lab's kubeconfigs. Their clients reach the API through the client host.
func (d *Daemon) connectStandalone(ctx context.Context, member string) error {
	client := enter.Host{Name: protocol.Client, Group: d.group.Sub(protocol.Client)}
	if err := d.publish(client.Dial, net.JoinHostPort(standaloneAddress, "6443")); err != nil {
		return err
	}
	operator := install.Operator()
	for path, flags := range map[string]string{
		d.layout.AdminKubeconfig(): "",
		d.layout.Kubeconfig():      "--user " + operator.User + " --group " + strings.Join(operator.Groups, " --group "),
	} {
		text, err := d.shell(ctx, member, "quorate kubeconfig "+flags)
		if err != nil {
			return err
		}
		config, err := clientcmd.Load([]byte(text))
		if err != nil {
			return fmt.Errorf("the kubeconfig that %s has issued: %w", member, err)
		}
		for _, cluster := range config.Clusters {
			cluster.Server = d.outside[0]
		}
		if err := clientcmd.WriteToFile(*config, path); err != nil {
			return err
		}
	}
	return nil
}
