package crowd

import (
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// The server answers each datagram only when the next one arrives, so every answer belongs to an earlier attempt.
func TestLateAnswerCounts(t *testing.T) {
	ends, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	client, server := &conn{File: os.NewFile(uintptr(ends[0]), "client")}, os.NewFile(uintptr(ends[1]), "server")
	defer client.Close()
	defer server.Close()

	go func() {
		var answer []byte
		for {
			id := make([]byte, 8)
			if _, err := server.Read(id); err != nil {
				return
			}
			if answer != nil {
				_, _ = server.Write(answer)
			}
			answer = []byte(string(id) + "node-c")
		}
	}()

	if host, err := client.exchange(10 * time.Second); host != "node-c" {
		t.Errorf("answered by %q (%v), want node-c", host, err)
	}
}
