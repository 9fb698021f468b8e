package storage

import (
	"encoding/binary"
	"os"
	"testing"

	"github.com/quorate/quorate/pkg/blockdev"
	"github.com/quorate/quorate/pkg/resourcetype/physicaldisk"
	"github.com/quorate/quorate/test/vm/guest"
)

// writePartition writes an MBR with one partition that starts at 1 MiB, and a file system that fills it.
func writePartition(t *testing.T, disk string, mib uint32) {
	t.Helper()
	const sectorsPerMiB, firstEntry = 2048, 446
	mbr := make([]byte, 512)
	mbr[firstEntry+4], mbr[510], mbr[511] = 0x83, 0x55, 0xaa
	binary.LittleEndian.PutUint32(mbr[firstEntry+8:], sectorsPerMiB)
	binary.LittleEndian.PutUint32(mbr[firstEntry+12:], mib*sectorsPerMiB)
	file, err := os.OpenFile(disk, os.O_WRONLY|os.O_SYNC, 0)
	must(t, err)
	_, err = file.Write(mbr)
	must(t, err)
	must(t, file.Close())
	guest.Run(t, "partx", "--update", disk)
	guest.Run(t, "mkfs.ext4", "-q", "-F", disk+"1")
}

// TestGuestGrownPartition: another host has grown the LUN's partition and its file system. The standby still has the old
// partition table, and mounts the partition all the same.
func TestGuestGrownPartition(t *testing.T) {
	guest.Require(t)
	for _, kind := range []string{"single path", "multipath"} {
		t.Run(kind, func(t *testing.T) {
			if kind == "multipath" {
				guest.RequireFull(t)
			}
			lun := guest.NewLUN(t, 32)
			owner := lun.Path(t)
			writePartition(t, owner, 16)
			standby := lun.Path(t)
			partition := standby + "1"
			if kind == "multipath" {
				partition = guest.StartMultipathd(t, guest.MultipathdConfig{OtherHosts: []string{owner}}, standby) + "-part1"
			}
			guest.Eventually(t, partition, func() bool { return exists(partition) })
			lun.Grow(t, 64)
			must(t, os.WriteFile("/sys/block/"+owner[len("/dev/"):]+"/device/rescan", []byte("1"), 0))
			writePartition(t, owner, 60)
			if got := mebibytes(t, partition); got != 16 {
				t.Fatalf("the standby's partition has %d MiB before the takeover", got)
			}

			disks, inst := physicaldisk.New(), instance(t, 2, 1, diskSpec(partition, mountPoint(t), ""))
			must(t, bringOnline(t.Context(), disks, inst))
			if got := mebibytes(t, partition); got != 60 {
				t.Errorf("the partition has %d MiB after the takeover", got)
			}
			must(t, disks.Offline(t.Context(), inst))
		})
	}
}

func mebibytes(t *testing.T, device string) int64 {
	t.Helper()
	d, err := blockdev.Host().Find(device)
	must(t, err)
	return blockdev.Host().Size(d) >> 20
}
