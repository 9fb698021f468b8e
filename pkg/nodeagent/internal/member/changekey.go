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
	scalars              scalarKey
	view                 membership.View
	committed, tentative quorum.Record
	peers                []peerKey
	links                []heartbeat.Link
	speech               []heartbeat.Peer
	keys                 []heartbeat.KeyID
	listening            map[string]bool
	drops                []bool
	settings             *state.Settings
}

// scalarKey is the comparable part of a changeKey.
type scalarKey struct {
	self                 model.Member
	incarnation          uint64
	ready, left          bool
	acting, keeping      bool
	reporter             model.NodeID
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
	k := changeKey{settings: s.Settings, listening: s.Listening, speech: s.Speech, keys: s.Keys}
	k.scalars = scalarKey{
		self: s.Self, incarnation: s.Incarnation, ready: s.Ready, left: s.Left, acting: s.Acting,
		keeping: s.Keeping, reporter: s.Reporter, trouble: s.Trouble,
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

// equal runs for every heartbeat, so it uses reflection only for settings that were replaced.
func (k changeKey) equal(o changeKey) bool {
	sameSettings := k.settings == o.settings || reflect.DeepEqual(k.settings, o.settings)
	sameView := k.view.ID == o.view.ID && slices.Equal(k.view.Members, o.view.Members)
	sameVotes := k.committed.Equal(&o.committed) && k.tentative.Equal(&o.tentative)
	samePeers := slices.Equal(k.peers, o.peers) && slices.Equal(k.speech, o.speech) && slices.Equal(k.keys, o.keys)
	sameNetworks := slices.Equal(k.links, o.links) && slices.Equal(k.drops, o.drops) && maps.Equal(k.listening, o.listening)
	return k.scalars == o.scalars && sameSettings && sameView && sameVotes && samePeers && sameNetworks
}
