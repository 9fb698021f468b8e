// Package install puts into the lab's API server what is installed on a real one: kinds, roles, admission policies, and the Secret
// with which agents authenticate their heartbeats. It uses kubectl, as a person would.
package install

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/test/lab/internal/labobjects"
	"github.com/quorate/quorate/test/lab/pki"
	"github.com/quorate/quorate/test/lab/protocol"
)

// Kubectl runs kubectl with one identity.
type Kubectl struct {
	Path       string
	Kubeconfig string
	// CacheDir keeps discovery between runs.
	CacheDir string
}

// Run runs kubectl with stdin, and tells in its error what kubectl said.
func (k Kubectl) Run(ctx context.Context, stdin string, args ...string) error {
	return k.run(ctx, stdin, k.Path, append([]string{"--kubeconfig=" + k.Kubeconfig, "--cache-dir=" + k.CacheDir}, args...)...)
}

func (k Kubectl) run(ctx context.Context, stdin, path string, args ...string) error {
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Stdin = strings.NewReader(stdin)
	cmd.Env = []string{"HOME=" + k.CacheDir, "PATH=/usr/bin:/bin"}
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w: %s", filepath.Base(path), strings.Join(args, " "), err, strings.TrimSpace(out.String()))
	}
	return nil
}

// Nothing is the configuration directory that leaves the API server empty for a test that installs Quorate itself.
const Nothing = os.DevNull

// System installs the kustomization "api" of configDir, the namespace of the samples and the cluster's heartbeat key.
func System(ctx context.Context, k Kubectl, configDir, cluster string) error {
	if configDir == Nothing {
		return nil
	}
	if err := k.Run(ctx, "", "apply", "--server-side", "-k", filepath.Join(configDir, "api")); err != nil {
		return err
	}
	if err := byHand(ctx, k, cluster); err != nil {
		return err
	}
	return k.Run(ctx, "", "wait", "--for=condition=Established", "--timeout=30s", "crd", "--all")
}

// byHand makes the objects of template, with a new key.
func byHand(ctx context.Context, k Kubectl, cluster string) error {
	// The samples contain this namespace too. Without a saved configuration, kubectl apply would warn about it.
	if err := k.Run(ctx, "", "create", "namespace", protocol.SampleNamespace, "--save-config"); err != nil {
		return err
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	objects := strings.NewReplacer(
		"SYSTEM", protocol.Namespace, "CLUSTER", cluster,
		"KEY", base64.StdEncoding.EncodeToString(key),
	).Replace(template)
	return k.Run(ctx, objects+labobjects.Roles(cluster), "apply", "--server-side", "-f", "-")
}

// template holds the key that agents share, and a role that lets them read it if the cluster is not called demo.
const template = `apiVersion: v1
kind: Secret
metadata: {name: CLUSTER-heartbeat-key, namespace: SYSTEM}
data: {key: "KEY"}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: lab-heartbeat-key, namespace: SYSTEM}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [CLUSTER-heartbeat-key], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: lab-heartbeat-key, namespace: SYSTEM}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: lab-heartbeat-key}
subjects:
- {apiGroup: rbac.authorization.k8s.io, kind: Group, name: "quorate:agents"}
---
`

// Manifests applies a file, a directory, or a directory with a kustomization, as the operator. It takes over fields that
// the installation has set.
func Manifests(ctx context.Context, k Kubectl, path string) error {
	flag := "-f"
	if found, _ := filepath.Glob(filepath.Join(path, "kustomization.y*ml")); len(found) > 0 {
		flag = "-k"
	}
	return k.Run(ctx, "", "apply", "--server-side", "--force-conflicts", flag, path)
}

// Agent is the identity of a host's agent.
func Agent(node string) pki.Identity {
	return pki.Identity{User: "quorate:agent:" + node, Groups: []string{"quorate:agents"}}
}

// Manager is the identity of every manager.
func Manager() pki.Identity {
	return pki.Identity{User: "quorate:manager", Groups: []string{"quorate:managers"}}
}

// Operator is the identity of the person at the keyboard: an administrator of Quorate, not of the cluster.
func Operator() pki.Identity {
	return pki.Identity{User: "lab-operator", Groups: []string{"quorate:admins"}}
}
