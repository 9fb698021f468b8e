package mishaps

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/overview"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/form"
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
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: s.owner}}
	s.Must(client.IgnoreAlreadyExists(admin.Create(s.Ctx, node))) // only a host with a kubelet has one
	s.stopsCleanly(func() {
		s.AdminKubectl("cordon", s.owner)
		s.servedElsewhere()
		s.AdminKubectl("uncordon", s.owner)
	})
}

func agentRestarts(count int) func(*scene) {
	return func(s *scene) {
		s.awaitObserved()
		for range count {
			s.Agents().Restart(s.owner)
			time.Sleep(300 * time.Millisecond)
		}
	}
}

func packageReconfigured(s *scene) {
	s.awaitObserved()
	s.Agents().Reconfigure(s.owner)
}

func agentStopped(s *scene) {
	s.stopsCleanly(func() {
		s.Agents().Stop(s.owner)
		s.servedElsewhere()
		s.Agents().Start(s.owner)
	})
}

// agentMisconfigured restarts the agent with a flag that it refuses, so that only the guardian is left.
func agentMisconfigured(s *scene) {
	s.keepsUnsyncedWrites(func() {
		repair := s.Agents().Misconfigure(s.owner)
		s.servedElsewhere()
		repair()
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
		s.awaitBoot()
	})
}

// majorityLost cuts the power of two hosts, so that no agent has quorum.
func majorityLost(s *scene) {
	s.PowerCut(s.Hosts[:2]...)
	if e2etest.Form() == form.Standalone {
		s.statusWithoutAPI(s.Hosts[2])
	} else {
		s.waitStatus(10*time.Second, "is no longer Healthy", func(health overview.Health, _ string) bool {
			return health != overview.Healthy
		})
	}
	s.PowerOn(s.Hosts[:2]...)
	s.awaitBoot()
}

// statusWithoutAPI asks the last host, because the API server of a standalone cluster stops without quorum.
func (s *scene) statusWithoutAPI(host string) {
	time.Sleep(reaction)
	out, err := s.Host(host).Try("timeout 7 quorate status -o json")
	var status struct{ Clusters []overview.Overview }
	if json.Unmarshal([]byte(out), &status) != nil || len(status.Clusters) != 1 {
		s.Errorf("status does not answer without the API server: %v: %s", err, out)
	}
	if err == nil {
		s.Errorf("status reports a healthy cluster: %s", out)
	}
}
