package state

import "github.com/quorate/quorate/pkg/membership"

// WaitFunc tells the membership loop which members hold up the work that source names (R17). It must not block.
type WaitFunc func(source string, w membership.Wait)

// Report calls f unless it is nil.
func (f WaitFunc) Report(source string, w membership.Wait) {
	if f != nil {
		f(source, w)
	}
}
