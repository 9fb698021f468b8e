package sharedwriters

import (
	"errors"
	"os"
	"testing"
	"testing/synctest"
)

func TestUnfinishedPreemptSurvivesAReboot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		state := t.TempDir()
		open := func(run string, want int) Unfinished {
			t.Helper()
			synctest.Wait()
			u, openErr := OpenUnfinished(run, state)
			victims, err := u.List()
			if err := errors.Join(openErr, err); err != nil || len(victims) != want {
				t.Fatalf("got %v, %v; want %d victims", victims, err, want)
			}
			return u
		}
		if err := open(t.TempDir(), 0).Add(7); err != nil {
			t.Fatal(err)
		}
		second := t.TempDir()
		if err := os.Remove(open(second, 1).Path(7)); err != nil {
			t.Fatal(err)
		}
		open(second, 0)
		open(t.TempDir(), 0)
	})
}

func TestBrokenStateDirectoryDelaysNoPreempt(t *testing.T) {
	u, err := OpenUnfinished(t.TempDir(), os.DevNull)
	if err == nil {
		t.Error("the unreadable directory was not reported")
	}
	if err := u.Add(7); err != nil {
		t.Error(err)
	}
}
