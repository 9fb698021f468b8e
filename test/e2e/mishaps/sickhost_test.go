package mishaps

import (
	"fmt"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
)

const stateDir = "/var/lib/quorate"

// fill shrinks a tmpfs of the owner and fills it.
func (s *scene) fill(dir string) {
	s.Helper()
	s.Host(s.owner).Run(fmt.Sprintf(`mount -o remount,size=$(($(df -k --output=used %[1]s | tail -n 1) + 16384))k %[1]s
		! head -c 64M /dev/zero >%[1]s/fill`, dir))
}

func (s *scene) whileFull(dir string, during func()) {
	s.Helper()
	size := s.Host(s.owner).Run("df -k --output=size " + dir + " | tail -n 1")
	s.fill(dir)
	during()
	s.Host(s.owner).Run(fmt.Sprintf("rm %[1]s/fill; mount -o remount,size=%[2]sk %[1]s", dir, size))
}

// standbyDies makes quorum depend on the owner's vote in a new view.
func (s *scene) standbyDies() {
	s.Helper()
	s.PowerCut(s.standby)
	s.AwaitNodes(v1alpha1.NodeDown, s.standby)
	time.Sleep(reaction)
	s.Must(s.writer.WaitForRows(s.Ctx, recovery))
	s.PowerOn(s.standby)
}

func stateDiskFull(s *scene) {
	s.whileFull(stateDir, func() {
		s.statusNames(v1alpha1.ProblemStateDiskFull)
		s.standbyDies()
	})
}

func runDirectoryFull(s *scene) {
	s.whileFull("/run", func() {
		s.statusNames(v1alpha1.ProblemRunDirectoryFull)
		s.standbyDies()
	})
}

// deleteRunState is an administrator who frees space in the wrong place.
func (s *scene) deleteRunState() {
	s.Host(s.owner).Run("rm -rf /run/quorate/* || rm -rf /run/quorate/*") // the agent may write during the first attempt
	s.statusNames(v1alpha1.ProblemRunStateDeleted)
}

func runStateDeleted(s *scene) {
	s.awaitObserved()
	s.deleteRunState()
	s.Agents().Restart(s.owner)
}

func rebootWithoutRunState(s *scene) {
	s.deleteRunState()
	time.Sleep(reaction)
	ownerReboot(s)
}

func crashWhileFull(dir string) func(*scene) {
	return func(s *scene) {
		s.whileFull(dir, func() {
			s.Host(s.owner).Run("pkill -KILL -x postgres")
			s.Must(s.writer.WaitForRows(s.Ctx, recovery))
		})
	}
}

func rebootWithFullRun(s *scene) {
	s.fill("/run")
	ownerReboot(s)
}

func stateDiskReadOnly(s *scene) {
	s.Host(s.owner).Run("mount --bind -o ro " + stateDir + " " + stateDir)
	s.statusNames(v1alpha1.ProblemStateNotWritable)
	s.Host(s.owner).Run("umount -l " + stateDir)
}

// stateDiskStalls moves the state to an ext4 file system and freezes it, as a snapshot backup does.
func stateDiskStalls(s *scene) {
	// The agent is paused for the moment of each switch, so that none of its writes is left behind.
	const paused = "d=" + stateDir + "; agent=" + e2etest.AgentPID + "; kill -STOP $agent; %s; kill -CONT $agent"
	s.Host(s.owner).Run("mkdir -p /mnt/state; mkfs.ext4 -qF /tmp/state.img 160M; mount -o loop /tmp/state.img /mnt/state")
	s.Host(s.owner).Run("test ! -d $1/pod || cp -a $1/pod /mnt/state", stateDir) // too large for the pause
	s.Host(s.owner).Run(fmt.Sprintf(paused, "cp -au $d/. /mnt/state; mount --bind /mnt/state $d") + "; fsfreeze -f /mnt/state")
	defer s.Host(s.owner).Run("fsfreeze -u /mnt/state; sleep 1; " + fmt.Sprintf(paused, "umount -l $d; cp -au /mnt/state/. $d") + "; umount -l /mnt/state")
	s.statusNames(v1alpha1.ProblemStateNotWritable)
	s.standbyDies()
}

func logFlood(s *scene) {
	s.withObjects(fmt.Sprintf(`
apiVersion: quorate.io/v1alpha1
kind: ResourceGroup
metadata: {name: noisy, namespace: demo}
spec: {clusterName: demo, preferredOwners: [%s]}
---
apiVersion: quorate.io/v1alpha1
kind: Resource
metadata: {name: noisy, namespace: demo}
spec:
  groupName: noisy
  type: GenericApplication
  genericApplication:
    user: nobody
    command: [/bin/sh, -c, "for i in $(seq 30); do yes error | head -c 10M; sleep 0.2; done; exec sleep 600"]
`, s.owner), func() { s.statusNames(v1alpha1.ProblemLogFlood) })
}
