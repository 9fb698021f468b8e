package e2e

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
)

// vaultPassword is in the Secret, and must not be anywhere that others read.
const vaultPassword = "only-for-the-process-4711"

// findPassword lists the files of the run state that contain the password.
const findPassword = "grep -rl " + vaultPassword + " /run/quorate | xargs -r stat -c '%a %U %n'"

// vaultSecret has the one name of a Secret that the lab lets agents read.
const vaultSecret = `
apiVersion: v1
kind: Secret
metadata: {name: lab-tsig, namespace: demo}
stringData: {password: ` + vaultPassword + `}
`

// vault is a group with a process that has its password from a Secret, and a check that wants it there.
const vault = `
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: vault, namespace: demo}
spec: {clusterName: demo, preferredOwners: [node-c, node-b, node-a]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: vault-ip, namespace: demo}
spec: {groupName: vault, type: IPAddress, ipAddress: {network: lan, address: 10.77.2.109/24}}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: vault-app, namespace: demo}
spec:
  groupName: vault
  type: GenericApplication
  dependsOn: [{name: vault-ip}]
  isAliveInterval: 1s
  genericApplication:
    command: [/bin/sh, -c, "printf %s \"$PASSWORD\" >/run/vault; exec sleep 1000000"]
    env: [{name: PASSWORD, valueFrom: {secretKeyRef: {name: vault, key: password}}}]
    health: {isAlive: {exec: {command: [/bin/sh, -c, "test \"$PASSWORD\" = \"$(cat /run/vault)\" && test -n \"$PASSWORD\""]}}}
`

// A variable has what its Secret says, after a power cut too. Before agents are let read it, they say so; and
// nobody is told what is in it.
func TestSecretVariables(t *testing.T) {
	e2etest.Long(t)
	c := bed.Begin(t)
	c.Create(vault, func(c *e2etest.Test) { nothingLeft(c, "10.77.2.109", "/no/mount", hosts...) })
	c.AwaitNode("node-b", "says that it cannot read the Secret", func(n *v1alpha1.Node) bool {
		text := ""
		for _, p := range n.Status.Agent.Problems {
			if p.Reason == v1alpha1.ProblemSecret && p.Object == "demo/vault" {
				text = p.Message
			}
		}
		return strings.Contains(text, "agents need a Role")
	})
	c.AwaitResource("vault-app", "the resource says why it does not start", func(r *v1alpha1.Resource) bool {
		return strings.Contains(r.Status.Message, "the variable PASSWORD comes from key password of the Secret demo/vault")
	})
	c.Delete(vault)
	secret := beside.Objects(t, vaultSecret)[0]
	c.Must(c.Cluster.Create(c.Ctx, secret))
	c.Defer(func(c *e2etest.Test) { c.Must(c.Cluster.Delete(c.Ctx, secret)) }) // whether it is gone, an operator may not see
	c.Apply(strings.ReplaceAll(vault, "{name: vault, key:", "{name: lab-tsig, key:"))
	c.AwaitOnline("vault", "node-c")
	has := func(host string) {
		t.Helper()
		if got := c.Host(host).Run("cat /run/vault"); got != vaultPassword {
			t.Errorf("on %s the process has %q", host, got)
		}
	}
	has("node-c")
	// Every host that may own the group has read it ahead.
	for _, host := range hosts {
		c.Host(host).Eventually("grep -q lab-tsig /var/lib/quorate/secrets.json && test $(stat -c %a /var/lib/quorate/secrets.json) = 600")
	}
	c.PowerCut("node-c")
	g := movedFrom(c, site{Group: "vault"}, "node-c")
	has(g.Status.Assignment.Node)
	c.Rejoin("node-c")
	for _, host := range hosts {
		if strings.Contains(c.ReadFile(c.LogFile(host, "agent")), vaultPassword) {
			t.Errorf("the password is in the agent's log of %s", host)
		}
		want := ""
		if host == g.Status.Assignment.Node { // the owner keeps it for the probes
			want = "600 root /run/quorate/variables/" + c.Resource("vault-app").Identity()
		}
		if got := c.Host(host).Run(findPassword); got != want {
			t.Errorf("on %s, the password is in %q, want %q", host, got, want)
		}
	}
	c.SetDesiredState("vault", v1alpha1.DesiredOffline)
	c.Host(g.Status.Assignment.Node).Eventually(`test -z "$(` + findPassword + `)"`)
}
