package windows

import (
	"os"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
)

var bed = &e2etest.Suite{
	Options: lab.Options{Name: "windows"}, SampleFiles: []string{"demo/00-cluster.yaml", "demo/10-nodes.yaml"},
	Timeout: 10 * time.Minute, Patience: time.Minute,
}

func TestMain(m *testing.M) { os.Exit(bed.Main(m)) }

func cluster() fileserver.Lab { return fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster} }

// startServer starts a group on node-c, with the share NAME-public for guests.
func startServer(c *e2etest.Test, g fileserver.Group) {
	c.Helper()
	g.Owners = []string{"node-c", "node-b", "node-a"}
	c.Must(cluster().Start(c.Ctx, g, 64<<20))
	share := g.Share("public", v1alpha1.ShareSMB)
	share.Spec.IsAliveInterval = &metav1.Duration{Duration: 5 * time.Second}
	share.Spec.FileShare.SMB = &v1alpha1.SMBOptions{GuestAccess: v1alpha1.ShareReadOnly}
	c.Must(cluster().Add(c.Ctx, share))
}

func patchSMB(c *e2etest.Test, g fileserver.Group, smb string) {
	c.Helper()
	c.Patch(c.Resource(g.Name+"-public"), `{"spec":{"fileShare":{"smb":`+smb+`}}}`)
}
