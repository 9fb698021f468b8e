package clitest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// Commands builds the commands under test, like the function of that name in each command package.
type Commands func(*cli.Env) []*cobra.Command

// Result is what a command line printed on both streams, and its exit code.
type Result struct {
	Printed string
	Code    int
}

// Root returns a new root command with the commands below it.
func Root(commands Commands) *cobra.Command {
	env := cli.NewEnv()
	root := cli.NewRoot("kubectl-quorate", env)
	root.AddCommand(commands(env)...)
	return root
}

// Run runs a command line with an empty standard input.
func Run(t *testing.T, commands Commands, line string) Result {
	t.Helper()
	var printed bytes.Buffer
	c := Root(commands)
	c.SetArgs(strings.Fields(line))
	c.SetIn(strings.NewReader(""))
	c.SetOut(&printed)
	c.SetErr(&printed)
	code := cli.Execute(t.Context(), c)
	return Result{Printed: printed.String(), Code: code}
}

// RunWhileSettling is Run with the controllers and simulated agents working concurrently. They are at rest when it returns.
func RunWhileSettling(t *testing.T, w *controllertest.World, commands Commands, line string) Result {
	t.Helper()
	done := make(chan Result, 1)
	go func() { done <- Run(t, commands, line) }()
	for {
		select {
		case result := <-done:
			w.Settle()
			return result
		default:
			w.Settle()
			time.Sleep(50 * time.Millisecond)
		}
	}
}

var (
	// shared is the API server of all tests in the package. Each World removes its objects when its test ends.
	shared *controllertest.Environment
	inMain bool
)

// Main is the TestMain of a package that calls StartAPI. It stops the API server after the tests.
func Main(m *testing.M) {
	inMain = true
	code := m.Run()
	if shared != nil {
		if err := shared.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, "stopping the control plane:", err)
		}
	}
	os.Exit(code)
}

// StartAPI starts the package's API server unless it is running, and points KUBECONFIG at it, with an operator's credentials.
func StartAPI(t *testing.T) *controllertest.Environment {
	t.Helper()
	if !inMain {
		t.Fatal("call clitest.Main from TestMain, or the API server would outlive the tests")
	}
	need.Test(t, need.APIServer)
	if shared == nil {
		var err error
		if shared, err = controllertest.Start(t.Context(), filepath.Join(moduleRoot(t), "config")); err != nil {
			t.Fatal(err)
		}
		if err := keepLease(shared.Admin); err != nil {
			t.Fatal(err)
		}
	}
	config, err := shared.OperatorKubeconfig()
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := os.WriteFile(path, config, 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KUBECONFIG", path)
	return shared
}

func moduleRoot(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatal("no go.mod above the working directory")
	return ""
}
