package sample

import (
	"os"
	"testing"
	"time"
)

func TestSample(t *testing.T) {
	t.Run("checks (all)", func(t *testing.T) {
		switch behaviour {
		case "wrong":
			t.Error("caught")
		case "skip":
			t.Skip("needs something")
		case "exit":
			os.Exit(1)
		case "hang":
			time.Sleep(time.Hour)
		}
	})

	if behaviour == "wrong in the parent" {
		t.Error("caught")
	}
}

func TestBroken(t *testing.T) { t.Error("always fails") }
