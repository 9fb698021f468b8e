package sharedwriters

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenMessages(t *testing.T) {
	frozen.JSON[message](t, "wire/"+Channel+".json")
	frozen.Unchanged(t, "wire/writers-answers.json", []Answer{InUse, Preempting, Retired})
}

func TestFrozenPreemptName(t *testing.T) {
	frozen.Unchanged(t, "state/preempt-name.json", UnfinishedDir(unfinishedDirName).Path(0x89174f001000e218))
}
