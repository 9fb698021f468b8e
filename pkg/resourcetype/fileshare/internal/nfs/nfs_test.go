package nfs

import (
	"bytes"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

func TestFrozenFormats(t *testing.T) {
	frozen.Versioned[persistent](t, "shares/nfs-server.json", persistentFormat)
	frozen.Versioned[run](t, "run/share-nfs.json", runFile.Format)
	frozen.Versioned[aclSearch](t, "shares/nfs-acl-search.json", searchFormat)
	// The key is stored on the disk: another one would make every file handle stale.
	if key := exportKey(backend.Export{Name: "docs", Path: "/srv/docs", Handle: "0c"}); key != "473c8af5522b266f90b0e21e" {
		t.Errorf("the key of an export is %s", key)
	}
}

func TestIDsWrapAroundThoseInUse(t *testing.T) {
	live := export{Export: backend.Export{Name: "live"}, id: 1}
	p := &persistent{Last: math.MaxUint16 - 1, IDs: map[string]uint16{exportKey(live.Export): 1, "deleted": 2, "offline": 3}}
	exports := []export{{Export: backend.Export{Name: "a"}}, {Export: backend.Export{Name: "b"}}, live}
	if err := p.assign(exports); err != nil {
		t.Fatal(err)
	}
	if got := []uint16{exports[0].id, exports[1].id, exports[2].id}; !slices.Equal(got, []uint16{math.MaxUint16, 2, 1}) || p.IDs["deleted"] != 0 || p.IDs["offline"] != 3 {
		t.Errorf("got ids %v and the table %v", got, p.IDs)
	}
}

func TestDamagedStateIsKept(t *testing.T) {
	dir := t.TempDir()
	for _, text := range []string{"", "{}", `{"format":2,"owner":"x"}`} {
		if err := os.WriteFile(persistentPath(dir), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := plan(&backend.Server{StateDir: dir}, backend.Version{}); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}

// TestSecondFailureDuringGrace: each client is listed once, whether it had come back or not.
func TestSecondFailureDuringGrace(t *testing.T) {
	dir := t.TempDir()
	root := recoveryRoot(dir)
	for _, client := range []string{"v4old/away", "v4old/back", "v4recov/back", "v4old/long/a", "v4recov/long/b"} {
		if err := os.MkdirAll(filepath.Join(root, client), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := prepareRecovery(dir); err != nil {
		t.Fatal(err)
	}
	top, _ := filepath.Glob(root + "/*/*")
	below, _ := filepath.Glob(root + "/*/long/*")
	if want := []string{root + "/v4recov/away", root + "/v4recov/back", root + "/v4recov/long"}; !slices.Equal(top, want) || len(below) != 2 {
		t.Errorf("got %v and %v", top, below)
	}
}

func FuzzReadReply(f *testing.F) {
	f.Add(words(lastFragment|28, 1, rpcReply, 0, 0, 0, 0, statusOK))
	f.Add([]byte("HTTP/1.1 400 Bad Request\r\n"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		if results, err := readReply(bytes.NewReader(raw), 1); err == nil && (len(results) > maxReply || !bytes.Contains(raw, results)) {
			t.Errorf("got results %x", results)
		}
	})
}

// TestAttributesAreNotSetThroughALink: a client of an enclosing share can replace a parent of the path.
func TestAttributesAreNotSetThroughALink(t *testing.T) {
	dir := t.TempDir()
	if err := errors.Join(os.MkdirAll(dir+"/outside/share", 0o755), os.Symlink("outside", dir+"/link")); err != nil {
		t.Fatal(err)
	}
	path := dir + "/link/share"
	for _, err := range []error{syncDirectory(path), syncTree(t.Context(), dir, backend.Export{Path: path})} {
		if !errors.Is(err, syscall.ELOOP) {
			t.Errorf("got %v, want a refusal of the link", err)
		}
	}
}
