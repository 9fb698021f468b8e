package smb

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestLostDirectory uses a disk that looks like one of an older agent, on which a new share must still get its directory.
func TestLostDirectory(t *testing.T) {
	c := bed.Begin(t)
	onDisk(c, files, "cd .quorate-paths/.quorate-shares/smb; mkdir -p upgraded; touch -d yesterday upgraded")
	r := newShare(files, "renamed", nil)
	r.Spec.IsAliveInterval = &metav1.Duration{Duration: 5 * time.Second}
	c.Must(servers.Add(c.Ctx, r))
	defer func() { c.Must(servers.Remove(c.Ctx, r)) }()
	onDisk(c, files, "mv renamed renamed-2026")
	awaitStatus(c, r.Name, "fileShare.path: "+files.Path("renamed")+" existed before and is now missing")
	onDisk(c, files, "test ! -e renamed")
	expect(c, ok, alice, unc(files, "docs"), "ls")

	onDisk(c, files, "mv renamed-2026 renamed")
	patch(c, r.Name, `{"desiredState":"Offline"}`)
	awaitStatus(c, r.Name, "State:Offline ")
	patch(c, r.Name, `{"desiredState":"Online"}`)
	awaitReply(c, ok, alice, unc(files, "renamed"), "ls")
}
