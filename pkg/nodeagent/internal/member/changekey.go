package member

import (
	"maps"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/heartbeat"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
	"github.com/quorate/quorate/pkg/quorum"
)

// changeKey is the part of a snapshot whose change wakes other components. It omits times that move with every datagram.
type changeKey struct {
	settings             *state.Settings
	self                 model.Member
	incarnation          uint64
	ready, left          bool
	acting, keeping      bool
	view                 membership.View
	committed, tentative quorum.Record
	reporter             model.NodeID
	peers                []peerKey
	links                []heartbeat.Link
	speech               []heartbeat.Peer
	keys                 []heartbeat.KeyID
	listening            map[string]bool
	drops                []bool
	trouble              string
	witness              witnessKeyed
	suspended, prevented bool
	stalled              bool
	blackoutUntil        time.Duration
}

// witnessKeyed is the witness's part of a changeKey.
type witnessKeyed struct {
	holder          model.NodeID
	counts, reached bool
}

type peerKey struct {
	id                         model.NodeID
	silent, ready, reaches     bool
	leaving, left, hears, hasR bool
	pending, behind            bool
	view                       model.ViewID
	running                    uint32
}

func keyOf(s *state.Snapshot) changeKey {
	k := changeKey{
		settings: s.Settings, self: s.Self, incarnation: s.Incarnation, ready: s.Ready, left: s.Left, acting: s.Acting,
		keeping: s.Keeping, reporter: s.Reporter, listening: s.Listening, speech: s.Speech, keys: s.Keys, trouble: s.Trouble,
		witness:   witnessKeyed{s.Witness.Holder, s.Witness.Counts, s.Witness.Reached},
		suspended: s.Suspended, prevented: s.Prevented, blackoutUntil: s.BlackoutUntil, stalled: s.Stalled,
	}
	if s.View != nil {
		k.view = *s.View
	}
	if s.Committed != nil {
		k.committed = *s.Committed
	}
	if s.Tentative != nil {
		k.tentative = *s.Tentative
	}
	k.peers, k.links, k.drops = make([]peerKey, 0, len(s.Peers)), slices.Clone(s.Links), make([]bool, 0, len(s.Heartbeat.Drops))
	for _, p := range s.Peers {
		peer := peerKey{
			p.ID, p.Silent, p.Ready, p.ReachesAPI, p.Leaving, p.Left, p.HearsUs, p.HasRecord, p.Pending, p.Behind,
			model.ViewID{}, p.Running,
		}
		if p.View != nil {
			peer.view = p.View.ID
		}
		k.peers = append(k.peers, peer)
	}
	for i := range k.links {
		k.links[i].Figures = heartbeat.Figures{}
	}
	for _, d := range s.Heartbeat.Drops {
		k.drops = append(k.drops, d.Count > 0)
	}
	return k
}

// equal runs for every snapshot, so it compares the long lists without reflection.
func (k changeKey) equal(o changeKey) bool {
	sameLists := slices.Equal(k.peers, o.peers) && slices.Equal(k.links, o.links) && slices.Equal(k.drops, o.drops) &&
		maps.Equal(k.listening, o.listening)
	k.peers, k.links, k.drops, k.listening = nil, nil, nil, nil
	o.peers, o.links, o.drops, o.listening = nil, nil, nil, nil
	return sameLists && reflect.DeepEqual(k, o)
}
