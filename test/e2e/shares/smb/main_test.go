package smb

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/e2e/beside"
	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	diskSize = 128 << 20
	// Logins in smbclient's notation. The users of the Secret "users" are alice, bob and carol.
	alice, bob, carol = "alice%pä ss:1", "bob%two", "carol%three"
	anonymous         = "%"
	denied            = "NT_STATUS_ACCESS_DENIED"
	noSuchShare       = "NT_STATUS_BAD_NETWORK_NAME"
	logonFailure      = "NT_STATUS_LOGON_FAILURE"
)

var (
	files = fileserver.Group{Name: "files", Address: "10.77.2.141", Disk: 3, Owners: []string{"node-b", "node-c"}}
	// archive has a name that is longer than a NetBIOS name.
	archive = fileserver.Group{Name: "archive-of-the-office", Address: "10.77.2.142", Disk: 4, Owners: files.Owners}

	servers fileserver.Lab
)

var bed = &e2etest.Suite{Options: lab.Options{Name: "smb", Disks: 4, DiskSize: diskSize}}

func TestMain(m *testing.M) { os.Exit(bed.Main(m, startServers)) }

func startServers(ctx context.Context) error {
	servers = fileserver.Lab{Lab: bed.Lab, Cluster: bed.Cluster}
	if err := servers.CreateSecret(ctx, "users", map[string]string{"alice": "pä ss:1", "bob": "two", "Carol": "three"}); err != nil {
		return err
	}
	for _, g := range []fileserver.Group{files, archive} {
		if err := servers.Start(ctx, g, diskSize); err != nil {
			return err
		}
	}
	return servers.Add(ctx, newShare(files, "docs", nil))
}

type spec = v1alpha1.FileShare

// newShare returns a share for the users of the Secret "users". Its directory does not exist yet.
func newShare(g fileserver.Group, name string, edit func(*spec)) *v1alpha1.Resource {
	r := g.Share(name, v1alpha1.ShareSMB)
	r.Spec.FileShare.SMB = &v1alpha1.SMBOptions{UsersSecretRef: &v1alpha1.LocalSecretReference{Name: "users"}}
	if edit != nil {
		edit(r.Spec.FileShare)
	}
	return r
}

func patch(c *e2etest.Test, name, specJSON string) {
	c.Helper()
	c.Patch(c.Resource(name), fmt.Sprintf(`{"spec":%s}`, specJSON))
}

// onDisk runs a script on the group's owner, in the root directory of its disk.
func onDisk(c *e2etest.Test, g fileserver.Group, script string) string {
	c.Helper()
	return c.Host(c.Owner(g.Name)).Run(`cd "$1"; `+script, g.Path(""))
}

func unc(g fileserver.Group, share string) string { return "//" + g.Address + "/" + share }

func clientCommand(program, login string, args ...string) []string {
	return append([]string{program, "-s", "/dev/null", "--option=lock directory=/tmp", "--option=cache directory=/tmp", "-U", login}, args...)
}

// samba runs one of Samba's clients, and returns its output with any error.
func samba(ctx context.Context, program, login string, args ...string) string {
	var out bytes.Buffer
	if err := bed.ExecStreams(ctx, lab.Streams{Out: &out, Err: &out}, lab.Client, clientCommand(program, login, args...)...); err != nil {
		fmt.Fprintf(&out, "\nfailed: %v", err)
	}
	return out.String()
}

// ok is what expect and awaitReply take for success.
const ok = ""

func matches(out, want string) bool {
	if want == ok {
		return !strings.Contains(out, "NT_STATUS_") && !strings.Contains(out, "failed")
	}
	return strings.Contains(out, want)
}

// expect runs smbclient's commands, whose output must contain want.
func expect(c *e2etest.Test, want, login, share, commands string, flags ...string) {
	c.Helper()
	if out := samba(c.Ctx, "smbclient", login, append([]string{share, "-c", commands}, flags...)...); !matches(out, want) {
		c.Errorf("%s on %s, %q: want %q, got:\n%s", login, share, commands, want, out)
	}
}

// awaitReply is expect for a change that takes effect in the background.
func awaitReply(c *e2etest.Test, want, login, share, commands string) {
	c.Helper()
	what := fmt.Sprintf("%s gets %q for %q on %s", login, want, commands, share)
	c.Within(fileserver.Timeout).Await(what, func(ctx context.Context) (bool, string, error) {
		out := samba(ctx, "smbclient", login, share, "-c", commands)
		return matches(out, want), out, nil
	})
}

// session is an smbclient that stays connected. smbclient never reconnects, so each success proves an unbroken connection.
type session struct {
	group  fileserver.Group
	dir    string
	input  *io.PipeWriter
	output chan string
}

// connect opens a session to a share whose directory is dir, and waits until it works.
func connect(c *e2etest.Test, login string, g fileserver.Group, share, dir string) *session {
	c.Helper()
	reader, writer := io.Pipe()
	s := &session{group: g, dir: dir, input: writer, output: make(chan string, 1)}
	go func() {
		var out bytes.Buffer
		command := clientCommand("smbclient", login, unc(g, share), "--timeout=120")
		err := c.ExecStreams(c.Ctx, lab.Streams{In: reader, Out: &out, Err: &out}, lab.Client, command...)
		reader.Close()
		s.output <- fmt.Sprint(out.String(), err)
	}()
	c.Cleanup(func() { writer.Close() })
	s.works(c)
	return s
}

// works creates a directory through the session.
func (s *session) works(c *e2etest.Test) {
	c.Helper()
	_, err := fmt.Fprintln(s.input, "mkdir alive")
	c.Must(err)
	err = observe.Wait(c.Ctx, beside.Recovery, "the session to "+s.dir+" works", func(ctx context.Context) (bool, string, error) {
		out, err := servers.OnOwner(ctx, s.group, "rmdir", s.group.Path(s.dir+"/alive"))
		return err == nil, out, nil
	})
	if err != nil {
		c.Fatalf("%v\n%s", err, s.end("ls"))
	}
}

// end runs a last command, and returns all output of the session.
func (s *session) end(command string) string {
	fmt.Fprintln(s.input, command)
	s.input.Close()
	return <-s.output
}

// onServer runs a script with $conf set to the smb.conf of the group's server, and $pid to its main process.
func onServer(c *e2etest.Test, g fileserver.Group, script string) string {
	c.Helper()
	return onDisk(c, g, `conf=$(grep -rlx --include=smb.conf '.interfaces = `+g.Address+`' /run/quorate); pid=$(cat "${conf%/*}/smbd.pid"); `+script)
}

// awaitClosed waits until no client is connected to the share.
func awaitClosed(c *e2etest.Test, g fileserver.Group, share string) {
	c.Helper()
	c.Await("connections to "+share+" are closed", func(ctx context.Context) (bool, string, error) {
		out := onServer(c, g, `smbstatus -s "$conf" --shares`)
		return !strings.Contains(out, "\n"+share+" "), out, nil
	})
}

func awaitStatus(c *e2etest.Test, name, want string) {
	c.Helper()
	c.AwaitResource(name, "reports "+want, func(r *v1alpha1.Resource) bool { return strings.Contains(fmt.Sprintf("%+v", r.Status), want) })
}
