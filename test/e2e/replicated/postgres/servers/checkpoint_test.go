package servers

import (
	"testing"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// The table's dirty pages would make PostgreSQL spread its first checkpoint after the promotion over several minutes.
func TestRecentlyPromotedPrimaryIsRewound(t *testing.T) {
	a, b, c := newReplicated(t)
	a.exec("CREATE TABLE pages WITH (fillfactor = 10) AS SELECT repeat('x', 500) FROM generate_series(1, 3000)")
	a.crash()
	c.follow(b)
	b.promote(c)
	b.awaitReplicas(resourcetype.ReplicaInSync, c)
	b.awaitValue("SELECT timeline_id FROM pg_control_checkpoint()", "3")
	b.insert("acknowledged")
	c.stopReceiving()
	outcome := b.insertBlocked("doomed")
	b.crash()
	<-outcome
	inode := b.inode()
	c.promote()
	b.boot()
	c.admit(b)
	b.awaitRows("acknowledged")
	if b.inode() != inode {
		t.Error("node-b was cloned instead of rewound")
	}
}
