package smb

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// TestLostDirectory uses a disk that looks like one of an older agent, on which a new share must still get its directory.
func TestLostDirectory(t *testing.T) {
	ctx := begin(t)
	shell(t, ctx, files, "cd .quorate-paths/.quorate-shares/smb; mkdir -p upgraded; touch -d yesterday upgraded")
	r := newShare(files, "renamed", nil)
	r.Spec.IsAliveInterval = &metav1.Duration{Duration: 5 * time.Second}
	must(t, servers.Add(ctx, r))
	defer func() { must(t, servers.Remove(ctx, r)) }()
	shell(t, ctx, files, "mv renamed renamed-2026")
	awaitStatus(t, ctx, r.Name, "fileShare.path: "+files.Path("renamed")+" existed before and is now missing")
	shell(t, ctx, files, "test ! -e renamed")
	expect(t, ctx, ok, alice, unc(files, "docs"), "ls")

	shell(t, ctx, files, "mv renamed-2026 renamed")
	patch(t, ctx, r.Name, `{"desiredState":"Offline"}`)
	awaitStatus(t, ctx, r.Name, "State:Offline ")
	patch(t, ctx, r.Name, `{"desiredState":"Online"}`)
	eventually(t, ctx, ok, alice, unc(files, "renamed"), "ls")
}
