package inventory

import (
	"sync"

	"github.com/quorate/quorate/pkg/snapshot"
)

// ExpectCordons announces the values of status.cordoned, by the Node's name, that are about to be written. Read shows
// them all at once, until the next call. Otherwise the first write would start a move to a Node that the second cordons.
func (r *Reader) ExpectCordons(cluster string, cordoned map[string]bool) {
	r.cordons.CompareAndSwap(nil, &sync.Map{})
	r.cordons.Load().Store(cluster, cordoned)
}

func (r *Reader) applyCordons(o *snapshot.Objects) {
	byCluster := r.cordons.Load()
	if byCluster == nil {
		return
	}

	stored, _ := byCluster.Load(o.Name)
	expected, _ := stored.(map[string]bool)
	for i, n := range o.Nodes {
		if want, changes := expected[n.Name]; changes && want != n.Status.Cordoned {
			o.Nodes[i] = new(*n)
			o.Nodes[i].Status.Cordoned = want
		}
	}
}
