package overview

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

func TestQuorumLineMentionsDynamicVotes(t *testing.T) {
	o := &snapshot.Objects{Cluster: &v1alpha1.Cluster{}, Quorum: &v1alpha1.QuorumConfig{}}
	o.Cluster.Status.Quorate = true
	o.Quorum.Status.VotesPresent, o.Quorum.Status.VotesRequired = 1, 1
	o.Quorum.Status.Votes = []v1alpha1.NodeVote{{Configured: 1, Current: 1}, {Configured: 1}, {Configured: 1}, {}}
	if q := quorumOf(o); !strings.HasPrefix(q.sentence(), "1 vote, 1 required (dynamic votes removed 2 node votes);") {
		t.Errorf("got %q", q.sentence())
	}
	o.Quorum.Spec.Mode = v1alpha1.QuorumDiskOnly
	if q := quorumOf(o); strings.Contains(q.sentence(), "dynamic") {
		t.Errorf("DiskOnly: got %q", q.sentence())
	}
}
