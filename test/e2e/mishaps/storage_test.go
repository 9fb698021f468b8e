package mishaps

import (
	"time"
)

// allDisks selects every shared disk in the lab's disk faults.
const allDisks = 0

// lateStorage is a site power failure after which the hosts boot before the array does.
func lateStorage(s *scene) {
	s.PowerCut(s.Hosts...)
	for _, host := range s.Hosts {
		s.PowerOn(host)
		s.Must(s.DiskFail(s.Ctx, host, allDisks))
	}
	s.awaitBoot()

	time.Sleep(s.outage)
	for _, host := range s.Hosts {
		s.Must(s.DiskHeal(s.Ctx, host, allDisks))
	}
}

func ownerLosesStorage(s *scene) {
	s.Must(s.DiskFail(s.Ctx, s.owner, allDisks))
	s.servedElsewhere()
	s.Must(s.DiskHeal(s.Ctx, s.owner, allDisks))
}

// shellInMount leaves a process in the file system during a move. Its host must be able to take the group back.
func shellInMount(s *scene) {
	s.Host(s.owner).Run("systemd-run --collect --service-type=exec sh -c 'cd " + mountPath + "; exec sleep 600'")
	s.stopsCleanly(func() {
		s.Move(group, s.standby)
		s.Move(group, s.owner)
	})
}

// filesInMountPoint is a script that writes to the mount point on the hosts that do not have the disk. One of them must
// take the group over all the same, and keep the file.
func filesInMountPoint(s *scene) {
	others := s.Others(s.owner)
	for _, host := range others {
		s.Host(host).Run("mkdir -p " + mountPath + "; echo local >" + mountPath + "/backup.sql")
	}
	s.statusNames("backup.sql")
	s.Must(s.Reboot(s.Ctx, s.owner))
	s.servedElsewhere()
	s.statusNames("hides files")

	// The unmount is lazy, because the mount is busy until the agent has read the events of these file accesses.
	for _, host := range others {
		s.Host(host).Run(`mount --bind --make-private "$(dirname "$1")" /mnt; file=/mnt/$(basename "$1")/backup.sql
			grep -x local "$file"; rm "$file"; umount --lazy /mnt`, mountPath)
	}
}

// linkOnDataDisk replaces the file of the disk's health check with a link to a file of the host.
func linkOnDataDisk(s *scene) {
	s.Host(s.owner).Run("echo intact >/tmp/target; ln -sf /tmp/target " + mountPath + "/.quorate-alive")
	s.Patch(s.Resource("orders-disk"), `[{"op": "add", "path": "/spec/isAliveInterval", "value": "1s"}]`)
	time.Sleep(reaction)
	s.Patch(s.Resource("orders-disk"), `[{"op": "remove", "path": "/spec/isAliveInterval"}]`)
	if got := s.Host(s.owner).Run("cat /tmp/target"); got != "intact" {
		s.Errorf("the health check wrote through the link: %q", got)
	}
}
