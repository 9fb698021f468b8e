package proc

import (
	"bytes"
	"os"
	"testing"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenJobRecord(t *testing.T) {
	job := Job{Dir: t.TempDir()}
	save := func(r *jobRecord) error {
		line, err := fileformat.Marshal(jobFormat, r)
		if err != nil {
			return err
		}
		return os.WriteFile(job.recordPath(), append(bytes.TrimSpace(line), "\n4\n"...), 0o600)
	}
	frozen.File(t, "run/job-record", job.recordPath(), save, func() (*jobRecord, error) {
		r, status, err := job.read()
		if status != 4 {
			t.Errorf("the exit status is %d, want 4", status)
		}
		return &r, err
	})
}
