package failover

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

const (
	diskSize = 1 << 30
	// leaseSeconds is the shortest lease, because NFSv4.0 clients make every failover wait for the whole grace period.
	leaseSeconds = 10
	user         = "writer"
	password     = "for-the-test-alone"
)

var (
	// Both groups have the same two possible owners, so they share a host and every power cut hits both.
	owners = []string{"node-b", "node-c"}
	// modern has only clients that end the grace period early; legacy also has those of NFSv4.0 and NFSv3.
	modern = fileserver.Group{Name: "modern", Address: "10.77.2.131", Disk: 3, Owners: owners}
	legacy = fileserver.Group{Name: "legacy", Address: "10.77.2.132", Disk: 4, Owners: owners}
	groups = []fileserver.Group{modern, legacy}

	servers fileserver.Lab
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "shares", Disks: 4, DiskSize: diskSize}, Timeout: 24 * time.Hour, Patience: fileserver.Timeout}

func TestMain(m *testing.M) { os.Exit(bed.Main(m, startServers)) }

func startServers(ctx context.Context) error {
	servers = fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster}
	for _, host := range owners {
		if err := servers.StartRPCBind(ctx, host); err != nil {
			return err
		}
	}
	if err := servers.CreateSecret(ctx, "users", map[string]string{user: password}); err != nil {
		return err
	}
	if err := servers.Start(ctx, modern, diskSize, "nfs", "smb", "cached"); err != nil {
		return err
	}
	if err := servers.Start(ctx, legacy, diskSize, "nfs"); err != nil {
		return err
	}
	cached := modern.SMBShare("cached", "users")
	cached.Spec.FileShare.SMB.Sync = v1alpha1.SyncOnFlush
	old := legacy.Share("nfs", v1alpha1.ShareNFS)
	old.Spec.FileShare.NFS = &v1alpha1.NFSOptions{Version3: true, LeaseSeconds: new(int32(leaseSeconds))}
	return servers.Add(ctx, modern.SMBShare("smb", "users"), cached, modern.Share("nfs", v1alpha1.ShareNFS), old)
}
