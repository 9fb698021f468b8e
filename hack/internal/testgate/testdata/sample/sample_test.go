// Package sample has a test for each way in which a test can end.
package sample

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/internal/testsupport/need"
)

func TestMain(m *testing.M) {
	switch os.Getenv("SAMPLE_MAIN") {
	case "early":
	case "needs":
		need.Package(need.Programs("absent"))
	case "teardown":
		m.Run()
		os.Exit(1)
	default:
		m.Run()
	}
}

func TestPass(t *testing.T)   { t.Run("sub", func(*testing.T) {}) }
func TestFail(t *testing.T)   { t.Error("rows were lost") }
func TestLong(t *testing.T)   { t.Skip("QUORATE_TEST_FULL=1 runs it") }
func TestNoHelm(t *testing.T) { t.Log("QUORATE_TEST_FULL"); t.Skip("no helm") }
func TestNoRoot(t *testing.T) { t.Run("sub", func(t *testing.T) { t.Skip("no root") }) }
func TestHang(*testing.T)     { time.Sleep(time.Hour) }
func TestPanic(*testing.T)    { go panic("boom"); time.Sleep(time.Hour) }
func TestExit(*testing.T)     { syscall.Exit(0) }

func TestNeeds(t *testing.T) { need.Test(t, need.Programs("sh", "absent")) }
