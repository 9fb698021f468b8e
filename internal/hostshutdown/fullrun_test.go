package hostshutdown

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/smallfs"
)

func TestRequestInFullRunDirectory(t *testing.T) {
	run := smallfs.Mount(t, 1<<20)
	inhibitor, err := Inhibit(run.Dir)
	if err != nil || Requested(run.Dir) {
		t.Fatalf("requested: %t (%v)", Requested(run.Dir), err)
	}
	defer inhibitor.Close()
	run.FillBlocks()
	run.FillInodes()
	request, err := Request(run.Dir)
	if err != nil {
		t.Fatal(err)
	}
	defer request.Close()
	if !Requested(run.Dir) {
		t.Error("the request is not seen")
	}
}
