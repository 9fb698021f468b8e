package genericapplication

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

func TestOpenFiles(t *testing.T) {
	start := func(limit string) (output string, err error) {
		const script = `test $(ulimit -Sn)/$(ulimit -Hn) = 3000/3000`
		inst := limited(t, shell(script, `"mode":"OneShot"`, `"user":"nobody"`, `"limits":{"openFiles":`+limit+`}`))
		err = New().Online(patiently(t), inst)
		return outlog.Last(inst), err
	}
	_, err := start("3000")
	must(t, err)
	if output, err := start("4000000000"); err == nil || !strings.Contains(output, "fs.nr_open") {
		t.Errorf("Online() above the kernel's maximum = %v", err)
	}
}
