package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kballard/go-shellquote"
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

var exampleLine = regexp.MustCompile(`kubectl quorate ([^\n;|>]+)`)

// examples returns the arguments of every example in the help of c and its subcommands.
func examples(c *cobra.Command) []string {
	var lines []string
	for _, match := range exampleLine.FindAllStringSubmatch(c.Example, -1) {
		lines = append(lines, match[1])
	}
	for _, sub := range c.Commands() {
		lines = append(lines, examples(sub)...)
	}
	return lines
}

// parseExample checks the command, its flags and the number of its arguments.
func parseExample(t *testing.T, line string) (*cobra.Command, []string) {
	t.Helper()
	args, err := shellquote.Split(line)
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	c, rest, err := command("kubectl-quorate", frozenEnv()).Find(args)
	if err == nil {
		err = c.ParseFlags(rest)
	}
	if err == nil {
		err = c.ValidateArgs(c.Flags().Args())
	}
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return c, args
}

// dryRun runs a command line against manifests. It must succeed. dryRun returns its standard output.
func dryRun(t *testing.T, line string, manifests ...string) string {
	t.Helper()
	c, args := parseExample(t, line)
	var flags []string
	if c.Flag("dry-run") != nil {
		flags = append(flags, "--dry-run=client")
	}
	for _, path := range manifests {
		flags = append(flags, "-f", path)
	}
	end := slices.Index(append(args, "--"), "--")
	var out, errs strings.Builder
	root := command("kubectl-quorate", frozenEnv())
	root.SetArgs(slices.Insert(args, end, flags...))
	root.SetOut(&out)
	root.SetErr(&errs)
	if code := cli.Execute(t.Context(), root); code != 0 {
		t.Errorf("%s: exit code %d\n%s%s", line, code, &out, &errs)
	}
	return out.String()
}

// TestExamplesOnTheDemo parses every example, and runs those that can plan their change from manifests.
func TestExamplesOnTheDemo(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	t.Chdir("../../config/samples")
	samples := map[string]string{"front-": "balancer.yaml", "duo-": "balancer-containers.yaml"}
	ran := 0
	for _, line := range examples(command("kubectl-quorate", frozenEnv())) {
		c, _ := parseExample(t, line)
		if files := c.Flag("filename"); c.Flag("dry-run") == nil || files == nil || files.Value.Type() != "stringArray" {
			continue
		}
		if c.Flag("accept-data-loss") != nil {
			continue // these commands repair replicas, and need the status of a live cluster
		}
		manifests := []string{"demo"}
		for prefix, sample := range samples {
			if strings.Contains(line, prefix) {
				manifests = append(manifests, sample)
			}
		}
		dryRun(t, line, manifests...)
		ran++
	}
	if ran < 35 {
		t.Errorf("only %d examples ran", ran)
	}
}

// Manifests have no status, and so no functional level.
func TestSampleMachineMigratesInAPreview(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	t.Chdir("../../config/samples")
	if out := dryRun(t, "move erp node-c -n demo", "demo", "virtual-machine"); !strings.Contains(out, "migrates live") {
		t.Errorf("got:\n%s", out)
	}
}

// TestWizardExamplesOnANewCluster uses the cluster wizard's defaults, with the demo's networks. LUNs replace the demo's backing files.
func TestWizardExamplesOnANewCluster(t *testing.T) {
	t.Setenv("KUBECONFIG", "/nonexistent")
	t.Chdir("../../config/samples")
	cluster := tempFile(t, dryRun(t, "create cluster new --client-network 10.77.2.0/24 --heartbeat-network 10.77.1.0/24 "+
		"--node node-a=10.77.2.11 --node node-b=10.77.2.12 --allow-namespace default -o yaml"))
	shop := tempFile(t, dryRun(t, "create virtual-server shop --address 10.77.2.101 --disk /dev/disk/by-id/wwn-0x1 -o yaml", cluster))
	luns := strings.NewReplacer("/array/disk-", "/dev/disk/by-id/wwn-0x", ".img", "", " --format-size 64Mi", "")
	create, _ := parseExample(t, "create")
	for _, line := range examples(create) {
		dryRun(t, luns.Replace(line), cluster, shop)
	}
}
