package peerlink

import (
	"errors"
	"slices"

	"github.com/quorate/quorate/pkg/mesh"
	"github.com/quorate/quorate/pkg/nodeagent/internal/state"
)

// Unconnected returns the names of the live members with which a connection is missing in either direction.
func (l *Links) Unconnected() ([]string, error) {
	s := l.cfg.Snapshot()
	current := l.current.Load()
	if current == nil || s.Settings == nil || s.View == nil {
		return nil, errors.New("the agent has not begun to connect to its peers")
	}
	links := current.Links()
	var names []string
	for _, node := range s.Settings.Nodes {
		works := func(link mesh.Link) bool { return link.Peer == node.ID && link.Connected && link.Heard }
		isPeer := node.ID != s.Self.ID && state.IsLiveMember(s, node.ID)
		if isPeer && !slices.ContainsFunc(links, works) {
			names = append(names, node.Name)
		}
	}
	return names, nil
}
