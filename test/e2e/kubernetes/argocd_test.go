package kubernetes

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab/protocol"
)

const (
	// startArgo takes a kubeconfig.
	startArgo = `mkdir -p /tmp/argo && cd /tmp/argo && printf %s "$1" >kubeconfig && git init -q git
export HOME=$PWD KUBECONFIG=$PWD/kubeconfig ARGOCD_FAKE_IN_CLUSTER=true ARGOCD_GPG_ENABLED=false
exec >>/var/log/argocd.log 2>&1 </dev/null
start() { setsid "$@" & echo $! >>pids; }
start redis-server --bind 127.0.0.1
start env ARGOCD_BINARY_NAME=argocd-repo-server argocd --redis 127.0.0.1:6379 --disable-tls
start env ARGOCD_BINARY_NAME=argocd-application-controller argocd --redis 127.0.0.1:6379 --kubeconfig kubeconfig \
  --namespace default --repo-server 127.0.0.1:8081 --repo-server-plaintext --commit-server 127.0.0.1:8086`

	commit = `cd /tmp/argo/git && printf %s "$1" >all.yaml && git add all.yaml &&
git -c user.name=test -c user.email=test@quorate.test commit -q --allow-empty -m change && git rev-parse HEAD`

	application = `
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: default}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
---
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: demo, namespace: default}
spec:
  project: default
  source: {repoURL: "file:///tmp/argo/git", path: .}
  destination: {server: "https://kubernetes.default.svc", namespace: demo}
`
)

func TestArgoCD(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	create(c, c.ReadFile("testdata/argocd.yaml"))
	c.AdminKubectl("wait", "--for=condition=Established", "crd", "--all")
	create(c, application)
	server := regexp.MustCompile(`https://[0-9.:]+`)
	inside := server.FindString(c.Host("node-a").Run("cat /opt/quorate/etc/kubelet.kubeconfig"))
	host := c.Host(protocol.API)
	host.Run(startArgo, server.ReplaceAllString(c.ReadFile(c.AdminKubeconfig()), inside))
	defer host.Run("kill $(cat /tmp/argo/pids)")
	c.OnFailure(func(c *e2etest.Test) { c.Log(c.Host(protocol.API).Run("tail -n 30 /var/log/argocd.log")) })

	for _, option := range []string{"ServerSideApply=false", "ServerSideApply=true"} {
		c.Step(option, func(c *e2etest.Test) {
			requestsSurvive(c, func(objects []*unstructured.Unstructured) { argoSync(c, option, objects) })
		})
	}
}

func argoSync(c *e2etest.Test, option string, objects []*unstructured.Unstructured) {
	var documents []string
	for _, o := range objects {
		raw, err := json.Marshal(o)
		c.Must(err)
		documents = append(documents, "---\n"+string(raw))
	}
	revision := c.Host(protocol.API).Run(commit, strings.Join(documents, "\n"))
	c.AdminKubectl("patch", "application/demo", "-n", "default", "--type=merge", "-p",
		`{"spec": {"source": {"targetRevision": "`+revision+`"}}, "status": {"operationState": null},
		"operation": {"sync": {"revision": "`+revision+`", "syncOptions": ["`+option+`"]}}}`)
	// Self-healing acts only on an application that is not Synced.
	awaitKubectl(c, "^Succeeded Synced "+revision, "get", "application/demo", "-n", "default", "-o",
		"jsonpath={.status.operationState.phase} {.status.sync.status} {.status.sync.revision} {.status.conditions}")
}
