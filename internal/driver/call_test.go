package driver

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestDescriptionWrittenLineByLineToThePath(t *testing.T) {
	path := filepath.Join(t.TempDir(), "driver")
	const script = "#!/bin/sh\nfor line in 'protocol 1' 'contained yes' ok; do echo \"$line\" >/dev/fd/3; done\n"
	if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	reply, err := (&Call{Path: path, Action: Describe, Timeout: time.Minute}).Run(t.Context())
	if err != nil || !reply.Description.Contained {
		t.Errorf("got %+v, %v", reply, err)
	}
}
