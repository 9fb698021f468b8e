package controllers_test

import (
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/quorate/quorate/controllers/controllertest"
	"github.com/quorate/quorate/internal/testsupport/need"
)

// env is shared by all tests of the package: starting a control plane takes seconds.
var env *controllertest.Environment

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	need.Package(need.APIServer)
	var err error
	if env, err = controllertest.Start(context.Background(), "../config"); err != nil {
		fmt.Fprintln(os.Stderr, "controllers:", err)
		return 1
	}
	defer func() {
		if err := env.Stop(); err != nil {
			fmt.Fprintln(os.Stderr, "stopping the control plane:", err)
		}
	}()
	return m.Run()
}

func long(t *testing.T) {
	t.Helper()
	if os.Getenv("QUORATE_TEST_FULL") == "" {
		t.Skip("long test: QUORATE_TEST_FULL=1 runs it")
	}
}
