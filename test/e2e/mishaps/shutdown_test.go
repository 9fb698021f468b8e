package mishaps

import (
	"crypto/rand"
	"errors"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
)

// keepsUnsyncedWrites runs stop, and checks that the file system was flushed.
func (s *scene) keepsUnsyncedWrites(stop func()) {
	s.Helper()
	token := rand.Text()
	s.Host(s.owner).Run("echo " + token + " >>" + mountPath + "/unsynced")
	stop()
	s.recovered()
	if got := s.Host(s.currentOwner()).Run("tail -n 1 " + mountPath + "/unsynced"); got != token {
		s.Errorf("an unsynced write was lost: got %q, want %q", got, token)
	}
}

// stopsCleanly runs stop, and checks that the file system was flushed and that PostgreSQL needed no crash recovery,
// which empties unlogged tables.
func (s *scene) stopsCleanly(stop func()) {
	s.Helper()
	token := rand.Text()
	s.sql(s.owner, "DROP TABLE IF EXISTS volatile; CREATE UNLOGGED TABLE volatile AS SELECT '"+token+"'")
	s.keepsUnsyncedWrites(stop)
	if got := s.sql(s.currentOwner(), "TABLE volatile"); got != token {
		s.Errorf("PostgreSQL did not shut down cleanly: its unlogged table has %q, want %q", got, token)
	}
}

func standbyReboot(s *scene) { s.Must(s.Reboot(s.Ctx, s.standby)) }

func ownerReboot(s *scene) {
	s.stopsCleanly(func() {
		s.Must(s.Reboot(s.Ctx, s.owner))
		s.servedElsewhere()
	})
}

func ownerCordoned(s *scene) {
	admin := s.Admin()
	cluster := &v1alpha1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}}
	s.Must(admin.Patch(s.Ctx, cluster, client.RawPatch(types.MergePatchType, []byte(`{"spec": {"drainOnCordon": true}}`))))
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: s.owner}, Spec: corev1.NodeSpec{Unschedulable: true}}
	s.stopsCleanly(func() {
		s.Must(admin.Create(s.Ctx, node))
		s.servedElsewhere()
		s.Must(admin.Delete(s.Ctx, node))
	})
}

func agentStopped(s *scene) {
	s.stopsCleanly(func() {
		s.Host(s.owner).Run("systemctl stop quorate-agent")
		s.servedElsewhere()
		s.Host(s.owner).Run("systemctl start quorate-agent")
	})
}

// agentMisconfigured restarts the agent with a flag that it refuses, so that only the guardian is left.
func agentMisconfigured(s *scene) {
	s.keepsUnsyncedWrites(func() {
		s.Host(s.owner).Run("echo QUORATE_ARGS=--tpyo >>/etc/default/quorate-agent; systemctl restart quorate-agent")
		s.servedElsewhere()
		s.Host(s.owner).Run("sed -i /tpyo/d /etc/default/quorate-agent")
	})
}

func allHostsShutDown(s *scene) {
	s.stopsCleanly(func() {
		var all sync.WaitGroup
		errs := make([]error, len(s.Hosts))
		for i, host := range s.Hosts {
			all.Go(func() { errs[i] = s.PowerOff(s.Ctx, host) })
		}
		all.Wait()
		s.Must(errors.Join(errs...))
		s.PowerOn(s.Hosts...)
	})
}

// majorityLost cuts the power of both hosts that run a manager, so that no controller can update a status.
func majorityLost(s *scene) {
	s.PowerCut(s.Hosts[:2]...)
	s.waitStatus(10*time.Second, "is no longer Healthy", func(health overview.Health, _ string) bool {
		return health != overview.Healthy
	})
	s.PowerOn(s.Hosts[:2]...)
}
