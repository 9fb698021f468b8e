package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/install"
	"github.com/quorate/quorate/test/lab/protocol"
	"github.com/quorate/quorate/test/observe"
)

const statefulSet = `
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: server, namespace: default}
spec:
  selector: {matchLabels: {app: server}}
  template:
    metadata: {labels: {app: server}}
    spec: {containers: [{name: server, image: "quorate.test/pause:1"}]}
`

func (b *bench) tool(ctx context.Context, name, input string, args ...string) error {
	_, err := proc.Output(ctx, proc.Command{
		Path: filepath.Join(lab.ControlPlaneDir(), name), Dir: ".", Stdin: []byte(input),
		Args: append(args, "--kubeconfig", b.AdminKubeconfig()),
	})
	return err
}

func (b *bench) releaseAfter(ctx context.Context, delay string) error {
	return b.tool(ctx, "helm", "", "upgrade", install.Release, "charts/quorate", "-n", protocol.Namespace,
		"--reuse-values", "--wait", "--set=manager.releasePodsAfter="+delay)
}

func (b *bench) replacements(ctx context.Context) error {
	if !*release {
		return nil
	}
	const fencing = `{"spec": {"fencing": [
		{"level": 1, "driver": "fence_lab", "parameters": [{"name": "plug", "value": %q}]}]}}`
	err := cmp.Or(b.settle(ctx), b.releaseAfter(ctx, "12s"), b.tool(ctx, "kubectl", statefulSet, "apply", "-f", "-"))
	for _, host := range hosts {
		err = cmp.Or(err, b.tool(ctx, "kubectl", "", "patch", "qnode/"+host, "--type=merge", "-p", fmt.Sprintf(fencing, host)))
	}
	for i := 0; i < *repetitions && err == nil; i++ {
		err = b.replace(ctx, "with Quorate", patience)
	}
	if err := cmp.Or(err, b.settle(ctx), b.releaseAfter(ctx, "")); err != nil || *plain == 0 {
		return err
	}
	return b.replace(ctx, "plain Kubernetes", *plain)
}

// replace cuts the power of the pod's host.
func (b *bench) replace(ctx context.Context, what string, limit time.Duration) error {
	lost, err := b.awaitPod(ctx, patience, "")
	if err := cmp.Or(err, b.settle(ctx)); err != nil {
		return err
	}
	began := time.Now()
	if _, err := b.Kill(ctx, lost); err != nil {
		return err
	}
	if _, err := b.awaitPod(ctx, limit, lost); err != nil {
		fmt.Printf("replacement pod, %s: none: %v\n", what, err)
	} else {
		fmt.Printf("replacement pod, %s: %.1f s\n", what, time.Since(began).Seconds())
	}
	_ = b.Start(ctx, lost) // the fence device may have done that
	return ctx.Err()
}

func (b *bench) awaitPod(ctx context.Context, limit time.Duration, notOn string) (host string, err error) {
	err = observe.Wait(ctx, limit, "the pod runs", func(ctx context.Context) (bool, string, error) {
		var pod corev1.Pod
		err := b.api.Get(ctx, client.ObjectKey{Namespace: "default", Name: "server-0"}, &pod)
		host = pod.Spec.NodeName
		return pod.Status.Phase == corev1.PodRunning && host != notOn, "it is on " + host, client.IgnoreNotFound(err)
	})
	return host, err
}
