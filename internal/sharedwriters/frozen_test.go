package sharedwriters

import (
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
)

func TestFrozenMessages(t *testing.T) {
	frozen.JSON[message](t, "wire/"+Channel+".json")
	frozen.Unchanged(t, "wire/writers-answers.json", []Answer{InUse, Preempting, Retired})
}
