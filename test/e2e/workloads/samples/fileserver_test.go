package samples

import (
	"context"
	"strings"
	"testing"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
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
	c := bed.Begin(t)
	apply(c, "file-server.yaml")
	var files []string
	// use writes a new file to all four shares, which have only two names between them, and reads all files back.
	use := func(file, salesHost, designHost string) {
		t.Helper()
		files = append(files, file)
		for d, host := range map[department]string{sales: salesHost, design: designHost} {
			c.AwaitOnline(d.group, host)
			if len(files) == 1 {
				c.Host(host).Run("chown nobody /srv/quorate/" + d.group + "/data")
			}
			d.writeAndRead(c, files)
		}
	}
	use("apart", "node-b", "node-c")
	salesServers := serverProcesses(c, "node-b")

	c.PowerCut("node-c")
	use("together", "node-b", "node-b")
	stranger := fileserver.SMB{Lab: c.Lab, Address: design.address, Share: "documents", User: sales.user, Password: sales.password}
	if _, err := stranger.Run(c.Ctx, "ls"); err == nil || !strings.Contains(err.Error(), "NT_STATUS_") {
		t.Errorf("a user of sales on the server of design: %v, want a refusal", err)
	}

	c.PowerOn("node-c")
	use("apart-again", "node-b", "node-c")
	if now := serverProcesses(c, "node-b"); now != salesServers {
		t.Errorf("the servers on node-b were %q and are %q: the other group must come and go without disturbing them", salesServers, now)
	}
}

// writeAndRead writes the last of the files to both shares, and checks that both have all of them.
func (d department) writeAndRead(c *e2etest.Test, files []string) {
	c.Helper()
	content := func(file string) string { return strings.Repeat(d.group+" "+file+"\n", 100) } // libnfs 4.0 fails on large NFSv4 writes
	for _, s := range d.shares() {
		last := files[len(files)-1]
		// An NFS server refuses it during its grace period.
		c.Eventually("a write to "+d.group, func(ctx context.Context) error { return s.Put(ctx, last, []byte(content(last))) })
		for _, file := range files {
			got, err := s.Get(c.Ctx, file)
			if err != nil || string(got) != content(file) {
				c.Fatalf("%T of %s: reading %s: %d bytes that start with %.40q, %v", s, d.group, file, len(got), got, err)
			}
		}
	}
}

// serverProcesses returns the ids of the oldest smbd and the oldest Ganesha on a host.
func serverProcesses(c *e2etest.Test, host string) string {
	c.Helper()
	return c.Host(host).Run("pgrep --oldest smbd; pgrep --oldest ganesha")
}
