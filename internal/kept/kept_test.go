package kept

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/testsupport/frozen"
	"github.com/quorate/quorate/internal/testsupport/need"
)

type host struct {
	Store
	t   *testing.T
	top string
}

func newHost(t *testing.T) host {
	top := t.TempDir()
	return host{Store{Dir: top + "/kept", StateDir: t.TempDir(), Owner: "demo/db"}, t, top}
}

func (h host) must(err error) {
	h.t.Helper()
	if err != nil {
		h.t.Fatal(err)
	}
}

func (h host) entry(e Entry, err error) Entry {
	h.t.Helper()
	h.must(err)
	return e
}

func (h host) sh(script string) string {
	h.t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = h.top
	out, err := cmd.CombinedOutput()
	if err != nil {
		h.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (h host) want(script, want string) {
	h.t.Helper()
	if got := h.sh(script); got != want {
		h.t.Errorf("%s printed\n%s\nwant\n%s", script, got, want)
	}
}

func (h host) wantEntries(n int) []Entry {
	h.t.Helper()
	entries, err := h.List()
	if h.must(err); len(entries) != n {
		h.t.Fatalf("%d entries, want %d: %+v", len(entries), n, entries)
	}
	return entries
}

func (h host) expireAfter(d time.Duration, remaining int) {
	h.t.Helper()
	_, err := h.Expire(h.t.Context(), time.Now().Add(d))
	h.must(err)
	h.wantEntries(remaining)
}

func (h host) request(names ...string) (r Request) {
	for _, name := range names {
		r.Paths = append(r.Paths, filepath.Join(h.top, name))
	}
	return r
}

func (h host) mount(name string) {
	need.Test(h.t, need.Namespaces)
	dir := filepath.Join(h.top, name)
	h.must(os.MkdirAll(dir, 0o755))
	h.must(unix.Mount("tmpfs", dir, "tmpfs", 0, "size=10m,mode=755"))
	h.t.Cleanup(func() { unix.Unmount(dir, unix.MNT_DETACH) })
}

func TestRestoreBringsEverythingBackAndCanBeUndone(t *testing.T) {
	h := newHost(t)
	h.sh(`mkdir -p data/empty; cd data; echo old >'a b'; ln -s /absent link; touch -d 2001-01-01 'a b'
		chown -hR 1234:56 . || true; chmod 2750 empty; chmod 4640 'a b'`)
	hasAttributes := unix.Setxattr(h.top+"/data/a b", "user.colour", []byte("red"), 0) == nil
	const listing = `find data -printf '%p %M %U %G %l\n' ! -type l -printf '%p %T@\n' | sort; cat 'data/a b'`
	before := h.sh(listing)
	e := h.entry(h.Copy(t.Context(), h.request("data", "absent")))
	h.sh("echo new >'data/a b'; touch data/more")
	after := h.sh(listing)

	open, _ := os.Open(h.top + "/data/more")
	if _, err := h.Restore(t.Context(), e.ID); !errors.Is(err, ErrInUse) {
		t.Errorf("restore over an open file: %v", err)
	}
	open.Close()
	replaced := h.entry(h.Restore(t.Context(), e.ID))
	h.want(listing, before)
	if n, _ := unix.Getxattr(h.top+"/data/a b", "user.colour", nil); hasAttributes && n != 3 {
		t.Error("the extended attribute is lost")
	}
	h.entry(h.Restore(t.Context(), replaced.ID))
	h.want(listing, after)
	h.want("echo *", "data kept")
}

func TestOnlyVerifiedReplacementsEndAnEntry(t *testing.T) {
	h := newHost(t)
	h.sh("touch first foreign later")
	held := h.request("foreign")
	held.Hold = true
	h.entry(h.Move(held))
	h.entry(h.Move(h.request("first")))
	began := time.Now()
	h.entry(h.Move(h.request("later")))
	h.expireAfter(100*Retention, 3)
	h.must(h.Confirm(began))
	h.expireAfter(ShortRetention-time.Minute, 3)
	h.must(h.Doubt())
	h.expireAfter(100*Retention, 3)
	h.must(h.Confirm(began))
	h.expireAfter(Retention, 2)
	h.want("find kept -name '0-*' -printf '%f\n' | sort", "0-foreign\n0-later")
}

func TestRepeatedRepairsLeaveRoomAndTheFirstCopy(t *testing.T) {
	h := newHost(t)
	h.mount("")
	h.sh("mkdir data; head -c 3M /dev/urandom >data/cold")
	repairs := 0
	for ; ; repairs++ {
		h.sh(fmt.Sprintf("yes %d | head -c 200K >data/hot", repairs))
		if _, err := h.Copy(t.Context(), h.request("data")); errors.Is(err, ErrNoRoom) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if free, _, _ := space(h.top); repairs < 10 || free < 1000<<10 {
		t.Errorf("%d repairs have left %d bytes", repairs, free)
	}
	first := h.wantEntries(repairs)[0].Items[0].Location
	h.want("cmp data/cold "+first+"/cold; head -1 "+first+"/hot", "0")
	h.must(h.Confirm(time.Now()))
	h.expireAfter(Retention-time.Minute, repairs)
	free, _, _ := space(h.top)
	h.sh(fmt.Sprintf("head -c %d /dev/zero >growth", free))
	h.expireAfter(ShortRetention, repairs-6)
}

func TestSilentDamageIsNotShared(t *testing.T) {
	h := newHost(t)
	h.sh("mkdir data; echo lost >data/f; touch -d 2001-01-01 data/f")
	h.entry(h.Copy(t.Context(), h.request("data")))
	h.sh("echo good >data/f; touch -d 2001-01-01 data/f")
	h.want("cat "+h.entry(h.Copy(t.Context(), h.request("data"))).Items[0].Location+"/f", "good")
}

func TestNestedMountsAreRefused(t *testing.T) {
	h := newHost(t)
	h.mount("data/dumps")
	h.sh("touch data/a data/dumps/b; ln -s . alias")
	_, errMove := h.Move(h.request("data"))
	_, errCopy := h.Copy(t.Context(), h.request("data"))
	for _, err := range []error{errMove, errCopy, RemoveTree(h.top + "/alias/data")} {
		if !errors.Is(err, ErrMounted) {
			t.Errorf("got %v", err)
		}
	}
	h.sh("ls data/a data/dumps/b")
	h.wantEntries(0)
}

func TestSeveralVolumes(t *testing.T) {
	h := newHost(t)
	h.mount("volume")
	h.sh("mkdir data volume/wal; echo old >volume/wal/1; ln -s $PWD/volume/wal data/wal")
	e := h.entry(h.Move(h.request("data", "volume/wal")))
	h.sh("mkdir volume/wal; echo live >volume/wal/1")
	copies, err := h.RestoreTo(t.Context(), e.ID, h.top+"/out")
	h.must(err)
	h.want("cat "+copies[0].Location+"/wal/1", "old")

	h.mount("volume") // hides the kept item
	if _, err := h.Restore(t.Context(), e.ID); err == nil || !strings.Contains(err.Error(), "mount its volume") {
		t.Errorf("restore without the volume: %v", err)
	}
	h.must(unix.Unmount(h.top+"/volume", unix.MNT_DETACH))
	h.must(h.Discard(t.Context(), e.ID))
	h.want("ls -A volume; ls -A kept", "wal")
}

func TestInterruptions(t *testing.T) {
	h := newHost(t)
	h.sh("echo 1 >a; echo 2 >b")
	r := h.request("a", "b")
	r.Key = "repair"
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := h.Copy(cancelled, r); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled copy: %v", err)
	}
	h.want("ls kept", "")

	e := h.entry(h.Move(r))
	e.State = Moving
	h.must(h.write(e))
	h.sh("mv kept/*/1-b b")
	h.entry(h.Move(r))
	h.sh("echo half-repaired >a")
	h.entry(h.Copy(t.Context(), r))
	h.wantEntries(1)
	h.want("cat kept/*/?-?", "1\n2")
}

func TestEntryWithADamagedRecordStays(t *testing.T) {
	for _, damage := range []string{"rm", "truncate -s 20", "chmod 666", `sed -i 's/"format":1/"format":2/'`} {
		h := newHost(t)
		h.sh("echo rows >data")
		h.entry(h.Move(h.request("data")))
		h.must(h.Confirm(time.Now()))
		h.sh(damage + " kept/*/entry.json")
		h.expireAfter(100*Retention, 1)
		h.want("cat kept/*/0-data", "rows")
	}
}

func TestExternalDataStaysListedUntilItIsGone(t *testing.T) {
	h := newHost(t)
	h.sh("mkdir -p snapshot/busy")
	e := h.entry(h.Record(Request{}, External{
		Restore: []string{"touch", h.top + "/restored"}, Discard: []string{"rmdir", h.top + "/snapshot"},
	}))
	h.entry(h.Restore(t.Context(), e.ID))
	if h.Discard(t.Context(), e.ID) == nil {
		t.Error("a failed command counts as success")
	}
	h.sh("rm restored; rmdir snapshot/busy")
	h.must(h.Discard(t.Context(), e.ID))
	h.want("find .", ".\n./kept")
}

func FuzzRecord(f *testing.F) {
	for _, location := range []string{"/kept/id/0-a", "/kept/id/..", "/etc", "id/a"} {
		f.Add([]byte(`{"id":"id","state":"Complete","items":[{"path":"/a","location":"` + location + `"}]}`))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		e, _ := parseRecord(raw, "id")
		for _, item := range e.Items {
			if !strings.Contains(filepath.Clean(item.Location), "/id/") {
				t.Errorf("discarding would delete %q", item.Location)
			}
		}
	})
}

func TestFrozenFormats(t *testing.T) {
	frozen.Versioned[Entry](t, "state/kept-entry.json", recordFile.Format)
	frozen.Unchanged(t, "state/kept-names.json", []string{
		indexDir, recordName, BesideDir, validID.String(), string(Complete), string(Moving), string(disposable),
	})
}
