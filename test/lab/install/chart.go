package install

import (
	"context"
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/test/lab/protocol"
)

// Release is the name of what helm installs.
const Release = "quorate"

// Values are what the lab's installation has other than the chart's defaults.
type Values struct {
	// Cluster is that of the agents.
	Cluster string
	// ResetButton is the file through which a host resets itself, as through /proc/sysrq-trigger of a machine.
	ResetButton string
}

// Chart installs the Helm chart in a directory, as docs/install.md says: a namespace for privileged pods, the heartbeat key, then the chart. It does
// not wait for the pods. helm is beside kubectl.
func Chart(ctx context.Context, k Kubectl, chart string, v Values) error {
	namespace := fmt.Sprintf(`{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": %q, "labels": {"pod-security.kubernetes.io/enforce": "privileged"}}}`,
		protocol.Namespace)
	if err := k.Run(ctx, namespace, "apply", "--server-side", "-f", "-"); err != nil {
		return err
	}
	if err := byHand(ctx, k, v.Cluster); err != nil {
		return err
	}
	if err := k.run(ctx, "", filepath.Join(filepath.Dir(k.Path), "helm"), v.Arguments(k.Kubeconfig, chart)...); err != nil {
		return err
	}
	return k.Run(ctx, "", "wait", "--for=condition=Established", "--timeout=30s", "crd", "--all")
}

// Arguments are those with which helm installs a chart with the image that the lab's hosts have.
func (v Values) Arguments(kubeconfig, chart string) []string {
	return []string{
		"install", Release, chart, "--kubeconfig=" + kubeconfig, "--namespace=" + protocol.Namespace,
		"--set=image.repository=quorate,image.tag=dev", "--set=cluster.name=" + v.Cluster + ",cluster.heartbeatKeySecret=" + v.Cluster + "-heartbeat-key",
		"--set=agent.extraArgs={--sysrq-trigger=" + v.ResetButton + "}",
	}
}

// Nodes waits until the kubelets of all nodes have joined and are ready for pods.
func Nodes(ctx context.Context, k Kubectl, names []string) error {
	var nodes []string
	for _, name := range names {
		nodes = append(nodes, "node/"+name)
	}
	// kubectl fails at once if more than one of the objects that it waits for is missing.
	for _, node := range nodes {
		if err := k.Run(ctx, "", "wait", "--for=create", "--timeout=60s", node); err != nil {
			return err
		}
	}
	return k.Run(ctx, "", append([]string{"wait", "--for=condition=Ready", "--timeout=60s"}, nodes...)...)
}
