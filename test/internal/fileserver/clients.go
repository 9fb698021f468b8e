package fileserver

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/quorate/quorate/test/lab"
)

// SMB is smbclient on the lab's client host.
type SMB struct {
	Lab                            *lab.Lab
	Address, Share, User, Password string
}

// Run runs smbclient's commands, separated by semicolons, and returns their output. smbclient's exit code covers only the last
// command, so any NT status in the output is an error too.
func (c SMB) Run(ctx context.Context, commands string) (string, error) {
	return c.run(ctx, nil, commands)
}

// Put writes a file.
func (c SMB) Put(ctx context.Context, name string, content []byte) error {
	_, err := c.run(ctx, content, fmt.Sprintf(`put - "%s"`, name))
	return err
}

// Get reads a file.
func (c SMB) Get(ctx context.Context, name string) ([]byte, error) {
	// -E sends messages to standard error, so that standard output holds the file alone.
	out, err := c.Lab.Exec(ctx, lab.Client, c.command(fmt.Sprintf(`get "%s" -`, name), "-E")...)
	return []byte(out), err
}

func (c SMB) run(ctx context.Context, input []byte, commands string) (string, error) {
	var out bytes.Buffer
	err := c.Lab.ExecStreams(ctx, lab.Streams{In: bytes.NewReader(input), Out: &out, Err: &out}, lab.Client, c.command(commands)...)
	if err != nil {
		return out.String(), fmt.Errorf("%w: %s", err, strings.TrimSpace(out.String()))
	}
	if strings.Contains(out.String(), "NT_STATUS_") {
		return out.String(), fmt.Errorf("smbclient %s: %s", commands, strings.TrimSpace(out.String()))
	}
	return out.String(), nil
}

// command ignores the machine's smb.conf, and keeps smbclient's cache out of /var, which lab hosts do not populate.
func (c SMB) command(commands string, flags ...string) []string {
	return append([]string{
		"smbclient", "//" + c.Address + "/" + c.Share, "-p", "445", "-s", "/dev/null", "--option=lock directory=/tmp", "--option=cache directory=/tmp",
		"-U", c.User + "%" + c.Password, "-c", commands,
	}, flags...)
}

// MaxNFS4Put is the largest file that NFS.Put writes over NFSv4: libnfs 4.0 cannot encode a request of more than 4 KiB.
const MaxNFS4Put = 3500

// NFS is libnfs on the lab's client host. It speaks NFSv4.0 unless Version is 3.
type NFS struct {
	Lab            *lab.Lab
	Address, Share string
	Version        int
}

// URL names a file or directory of the share for nfs-cp, nfs-cat and nfs-ls. libnfs must not reconnect: it ignores the write verifier,
// so it would not resend the uncommitted writes that a failed server lost.
func (c NFS) URL(name string) string {
	version := 4
	if c.Version == 3 {
		version = 3
	}
	return fmt.Sprintf("nfs://%s/%s/%s?version=%d&autoreconnect=0", c.Address, c.Share, name, version)
}

// Put creates a file, which must not exist. nfs-cp ignores the result of its final COMMIT, so success means that the file is on the
// disk only if the server did not fail during the call.
func (c NFS) Put(ctx context.Context, name string, content []byte) error {
	var out bytes.Buffer
	script := `file=$(mktemp); trap 'rm -f "$file"' EXIT; trap 'kill $!; exit 143' TERM; cat >"$file"; nfs-cp "$file" "$0" & wait $!`
	err := c.Lab.ExecStreams(ctx, lab.Streams{In: bytes.NewReader(content), Out: &out, Err: &out}, lab.Client, "sh", "-ec", script, c.URL(name))
	if err != nil {
		return fmt.Errorf("%s: %w", strings.TrimSpace(out.String()), err)
	}
	return nil
}

// Get reads a file.
func (c NFS) Get(ctx context.Context, name string) ([]byte, error) {
	out, err := c.Lab.Exec(ctx, lab.Client, "nfs-cat", c.URL(name))
	return []byte(out), err
}

// List returns the output of nfs-ls for a directory; an empty name is the share's root.
func (c NFS) List(ctx context.Context, name string) (string, error) {
	return c.Lab.Exec(ctx, lab.Client, "nfs-ls", c.URL(name))
}
