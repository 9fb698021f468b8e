package nfsserver

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
)

func words(values ...uint32) (raw []byte) {
	for _, v := range values {
		raw = binary.BigEndian.AppendUint32(raw, v)
	}
	return raw
}

// reclaim introduces an NFSv4.1 client with a name of four bytes, which has nothing to reclaim. It returns the lease that it is told.
func (g *group) reclaim(name string) (lease uint32) {
	g.t.Helper()
	const exchangeID, createSession, sequence, reclaimComplete, putRootFH, getattr, leaseTime = 42, 43, 53, 58, 24, 9, 1 << 10
	conn, err := net.Dial("tcp", g.address+":2049")
	must(g.t, err)
	defer conn.Close()
	must(g.t, conn.SetDeadline(time.Now().Add(timeout)))
	xid := uint32(0)
	compound := func(count uint32, operations ...[]byte) (firstResult []byte) {
		xid++
		request := append(words(xid, 0, 2, 100003, 4, 1, 1, 20, 0, 0, 0, 0, 0, 0, 0, 0, 1, count), slices.Concat(operations...)...)
		_, err := conn.Write(append(words(1<<31|uint32(len(request))), request...))
		must(g.t, err)
		var mark uint32
		must(g.t, binary.Read(conn, binary.BigEndian, &mark))
		reply := make([]byte, mark&^(1<<31))
		_, err = io.ReadFull(conn, reply)
		must(g.t, err)
		if len(reply) < 44 || binary.BigEndian.Uint32(reply[24:]) != 0 {
			g.t.Fatalf("call %d of %s failed: %x", xid, name, reply)
		}
		return reply[44:]
	}
	client := compound(1, words(exchangeID, 0, 1, 4), []byte(name), words(0, 0, 0))
	channel := words(0, 1<<16, 1<<16, 4096, 8, 1, 0)
	session := compound(1, words(createSession), client[:12], words(0), channel, channel, words(0x40000000, 1, 0))
	results := compound(4, words(sequence), session[:16], words(1, 0, 0, 0, reclaimComplete, 0, putRootFH, getattr, 1, leaseTime))
	return binary.BigEndian.Uint32(results[len(results)-4:])
}

func (g *group) logPath() string { return g.runDir + "/shares/test." + g.name() + ".nfs.log" }

func (g *group) logged(text string) int {
	log, _ := os.ReadFile(g.logPath())
	return strings.Count(string(log), text)
}

// TestGraceEndsWithTheLastReclaim counts the server's checks. By itself, it makes no more than 7 in a minute.
func TestGraceEndsWithTheLastReclaim(t *testing.T) {
	const ended, lease = "NOT IN GRACE", 120
	g, checks := newGroup(t, first), 20
	if runtime.GOARCH != "amd64" {
		checks = 1
	}
	share := g.share("data", func(s *v1alpha1.FileShare) {
		s.NFS.LeaseSeconds = new(int32(lease))
		s.NFS.EndGraceWithPtrace = new(true)
	})
	g.together(shares.Online, share)
	g.reclaim("fast")
	g.reclaim("slow")
	must(t, shares.Terminate(t.Context(), share))
	must(t, os.Remove(g.logPath()))

	g.together(shares.Online, share)
	await := func(text string, times int) {
		eventually(t, func() error {
			if n := g.logged(text); n < times {
				return fmt.Errorf("the log has %q %d times, want %d", text, n, times)
			}
			return nil
		})
	}
	g.reclaim("fast")
	await("reclaim complete(1) clid count(2)", checks)
	if g.logged(ended) > 0 {
		t.Fatal("the grace period has ended before a client has reclaimed")
	}
	if told := g.reclaim("slow"); told != lease {
		t.Errorf("the client is told a lease of %d s", told)
	}
	began := time.Now()
	await(ended, 1)
	t.Logf("the grace period ended %s after the last reclaim", time.Since(began))
	must(t, g.put(4, "data/new"))
}

// TestGraceWithoutPtrace has the default settings, with which the server checks at its start and then only every 5 s.
func TestGraceWithoutPtrace(t *testing.T) {
	g := newGroup(t, first)
	share := g.share("data", func(s *v1alpha1.FileShare) { s.NFS = nil })
	g.together(shares.Online, share)
	g.reclaim("only")
	must(t, shares.Terminate(t.Context(), share))
	must(t, os.Remove(g.logPath()))

	began := time.Now()
	g.together(shares.Online, share)
	time.Sleep(time.Second) // for wake-ups that must not happen
	if told := g.reclaim("only"); told != 10 {
		t.Errorf("the client is told a lease of %d s", told)
	}
	eventually(t, func() error {
		_, err := run("grep", "NOT IN GRACE", g.logPath())
		return err
	})
	checks, took := g.logged("check grace"), time.Since(began)
	if checks > 3+int(took/(5*time.Second)) || g.logged("reclaim complete(1) clid count(1)") != 1 {
		t.Errorf("the server has checked %d times in %s; the first check after the reclaim must end the grace period", checks, took)
	}
	t.Logf("the grace period ended %s after the start", took)
	must(t, g.put(4, "data/new"))
}
