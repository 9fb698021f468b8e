package samples

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/observe"
)

// department is a group of the file server sample, as its clients know it.
type department struct{ group, address, user, password string }

var (
	sales  = department{"sales", "10.77.2.181", "seller", "change-me-1"}
	design = department{"design", "10.77.2.182", "designer", "change-me-2"}
)

type share interface {
	Put(ctx context.Context, name string, content []byte) error
	Get(ctx context.Context, name string) ([]byte, error)
}

func (d department) shares() []share {
	return []share{
		fileserver.SMB{Lab: bed.Lab, Address: d.address, Share: "documents", User: d.user, Password: d.password},
		fileserver.NFS{Lab: bed.Lab, Address: d.address, Share: "data"},
	}
}

func TestFileServer(t *testing.T) {
	ctx := begin(t)
	apply(t, ctx, "file-server.yaml")
	var files []string
	// use writes a new file to all four shares, which have only two names between them, and reads all files back.
	use := func(file, salesHost, designHost string) {
		t.Helper()
		files = append(files, file)
		for d, host := range map[department]string{sales: salesHost, design: designHost} {
			must(t, bed.Cluster.WaitOnline(ctx, beside.Recovery, d.group, host))
			if len(files) == 1 {
				run(t, ctx, host, "chown nobody /srv/quorate/"+d.group+"/data")
			}
			d.writeAndRead(t, ctx, files)
		}
	}
	use("apart", "node-b", "node-c")
	salesServers := serverProcesses(t, ctx, "node-b")

	_, err := bed.Kill(ctx, "node-c")
	must(t, err)
	use("together", "node-b", "node-b")
	stranger := fileserver.SMB{Lab: bed.Lab, Address: design.address, Share: "documents", User: sales.user, Password: sales.password}
	if _, err := stranger.Run(ctx, "ls"); err == nil || !strings.Contains(err.Error(), "NT_STATUS_") {
		t.Errorf("a user of sales on the server of design: %v, want a refusal", err)
	}

	must(t, bed.Start(ctx, "node-c"))
	use("apart-again", "node-b", "node-c")
	if now := serverProcesses(t, ctx, "node-b"); now != salesServers {
		t.Errorf("the servers on node-b were %q and are %q: the other group must come and go without disturbing them", salesServers, now)
	}
}

// writeAndRead writes the last of the files to both shares, and checks that both have all of them.
func (d department) writeAndRead(t *testing.T, ctx context.Context, files []string) {
	t.Helper()
	content := func(file string) string { return strings.Repeat(d.group+" "+file+"\n", 100) } // libnfs 4.0 fails on large NFSv4 writes
	for _, s := range d.shares() {
		last := files[len(files)-1]
		must(t, observe.Wait(ctx, beside.Recovery, "a write to "+d.group, func(ctx context.Context) (bool, string, error) {
			err := s.Put(ctx, last, []byte(content(last))) // an NFS server refuses it during its grace period
			return err == nil, fmt.Sprint(err), nil
		}))
		for _, file := range files {
			got, err := s.Get(ctx, file)
			if err != nil || string(got) != content(file) {
				t.Fatalf("%T of %s: reading %s: %d bytes that start with %.40q, %v", s, d.group, file, len(got), got, err)
			}
		}
	}
}

// serverProcesses returns the ids of the oldest smbd and the oldest Ganesha on a host.
func serverProcesses(t *testing.T, ctx context.Context, host string) string {
	t.Helper()
	return run(t, ctx, host, "pgrep --oldest smbd; pgrep --oldest ganesha")
}
