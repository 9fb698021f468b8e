package rollcall

import (
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/quorate/quorate/pkg/snapshot"
)

// History detects that the API server was restored while this manager was running. The zero value is ready to use.
type History struct {
	seen map[types.UID]progress
}

// progress holds two counters of an object that never fall. The epoch reveals a restore also when the object was written again
// after etcd's revision had been bumped.
type progress struct {
	version uint64
	epoch   int64
}

// RolledBack records the objects, and reports whether any Node or group is older than it was at the last call. The objects must
// come straight from the cache, without the caller's own pending writes.
func (h *History) RolledBack(o *snapshot.Objects) bool {
	before := h.seen
	if before == nil || len(before) > 2*(len(o.Nodes)+len(o.Groups)) {
		h.seen = map[types.UID]progress{} // drops deleted objects
	}
	back := false
	record := func(object metav1.Object, epoch int64) {
		version, _ := strconv.ParseUint(object.GetResourceVersion(), 10, 64) // an opaque version stays 0
		last := before[object.GetUID()]
		back = back || version < last.version || epoch < last.epoch
		h.seen[object.GetUID()] = progress{version, epoch}
	}
	for _, n := range o.Nodes {
		record(n, 0)
	}
	for _, g := range o.Groups {
		record(g, int64(snapshot.Assignment(g.Status.Assignment).Epoch))
	}
	return back
}
