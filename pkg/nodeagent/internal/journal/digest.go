package journal

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/membership"
	"github.com/quorate/quorate/pkg/replica"
)

// A member that has lost both the API server and TCP can only send heartbeats, which have no room for a report.
// They carry a digest of the groups that it runs, and the reporter tries the sets that the assignments allow (R17).
// The result only decides about an exclusion, and is never proof of a stop.

// maxDoubtful bounds the groups whose combinations are tried.
const maxDoubtful = 12

// hashOf leaves the lowest bit free, so that no digest is 0.
func hashOf(uid string) uint32 {
	sum := sha256.Sum256([]byte(uid))
	return binary.BigEndian.Uint32(sum[:]) &^ 1
}

func digestOf(groups groupSet) uint32 {
	digest := uint32(1)
	for uid := range groups {
		digest ^= hashOf(uid)
	}
	return digest
}

func runningIn(agent *v1alpha1.AgentStatus) groupSet {
	running := groupSet{}
	for i := range agent.Groups {
		if r := &agent.Groups[i]; r.Epoch > 0 && (r.Generation == 0 || r.Generation == agent.Generation) {
			running[r.UID] = true
		}
	}
	return running
}

// decodeDigest finds how far a member has come from the groups that it last reported to those that it is assigned.
// If no combination fits, it returns the groups that are in both, so that every group on its way counts as down.
func decodeDigest(digest uint32, reported, assigned groupSet) groupSet {
	either, running := groupSet{}, groupSet{}
	for _, set := range []groupSet{reported, assigned} {
		if digestOf(set) == digest {
			return set
		}
		maps.Copy(either, set)
	}
	var doubtful []string
	for _, uid := range slices.Sorted(maps.Keys(either)) {
		if reported[uid] && assigned[uid] {
			running[uid] = true
		} else {
			doubtful = append(doubtful, uid)
		}
	}
	if len(doubtful) > maxDoubtful {
		return running
	}
	// Bit i of an index says that the combination includes doubtful[i].
	digests := []uint32{digestOf(running)}
	for _, uid := range doubtful {
		hash := hashOf(uid)
		for _, without := range digests {
			digests = append(digests, without^hash)
		}
	}
	for found := max(0, slices.Index(digests, digest)); found != 0; found &= found - 1 {
		running[doubtful[bits.TrailingZeros(uint(found))]] = true
	}
	return running
}

// inferReport stands in for the missing report of a member that sends a digest.
func (s *situation) inferReport(p *membership.PeerStatus) {
	node := s.objects.NodeByID(int32(p.ID))
	if p.Running == 0 || node == nil || node.Status.Agent == nil || s.reports[p.ID] != nil {
		return
	}
	assigned := groupSet{}
	for _, g := range s.objects.Groups {
		if slices.Contains(s.holders(g), p.ID) {
			assigned[g.Identity()] = true
		}
	}
	agent := *node.Status.Agent
	reported := runningIn(&agent)
	running := decodeDigest(p.Running, reported, assigned)
	agent.Groups = slices.DeleteFunc(slices.Clone(agent.Groups), func(r v1alpha1.AgentGroup) bool {
		return reported[r.UID] != running[r.UID]
	})
	for _, g := range s.objects.Groups {
		if uid := g.Identity(); running[uid] && !reported[uid] {
			epoch := replica.EpochOf(g)
			agent.Groups = append(agent.Groups, v1alpha1.AgentGroup{UID: uid, Epoch: epoch, ProvenEpoch: epoch})
		}
	}
	s.reports[p.ID] = &agent
}
