package structure

import (
	"bytes"
	"strings"
	"testing"
)

// Linux sends Pdeathsig when the thread that started the process ends, and Go may end any unlocked thread (go.dev/issue/27505).
func TestDeathSignalNeedsALockedThread(t *testing.T) {
	walk(t, ".go", func(path string, content []byte) {
		unlocked := bytes.Contains(content, []byte("Pdeathsig")) && !bytes.Contains(content, []byte("runtime.LockOSThread()"))
		if unlocked && !strings.HasSuffix(path, "_test.go") {
			t.Errorf("%s sets Pdeathsig: call runtime.LockOSThread, and stay locked until the process has exited", path)
		}
	})
}
