package bootunit

import (
	"os"
	"strings"
	"testing"
)

func TestSaveAndRemove(t *testing.T) {
	c := Copy{StateDir: t.TempDir(), UnitDir: t.TempDir()}
	for range 2 {
		err := c.Save("/bin/true", []string{"--node=a $b%h\nUser=x"}, []string{"NODE_NAME=a", "TOKEN=hidden"}, "")
		if err != nil || !c.Exists() {
			t.Fatal("not saved:", err)
		}
	}
	text, _ := os.ReadFile(c.unit())
	for _, want := range []string{`"run-at-boot" "--node=a $$b%%h\nUser=x"`, "\nEnvironment=\"NODE_NAME=a\"\n"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%s is missing in:\n%s", want, text)
		}
	}
	if err := c.Remove(); err != nil || c.Exists() {
		t.Error("not removed:", err)
	}
}
