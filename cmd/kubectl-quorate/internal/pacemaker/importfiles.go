package pacemaker

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/keepalived/conf"
	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/load"
	"github.com/quorate/quorate/internal/importer/script"
	"github.com/quorate/quorate/internal/manual"
)

// maxStreamBytes limits a pipe, which must be held in memory before its size is known.
const maxStreamBytes = 128 << 20

// localFiles reads the input of an import from this machine. The name - stands for standard input.
type localFiles struct {
	stdin io.Reader
	// streams keeps what came from pipes, which can be read only once.
	streams map[string][]byte
}

// Read refuses a regular file that is too large before reading it, and a stream as soon as it passes the limit.
func (f *localFiles) Read(name string, limit int) ([]byte, error) {
	if content, ok := f.streams[name]; ok {
		return content, nil
	}
	tooLarge := fmt.Errorf("%s is larger than the limit of %d MiB", name, limit>>20)
	in := f.stdin
	if name != "-" {
		file, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	size, sized := int64(0), false
	if file, ok := in.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			if info.Size() > int64(limit) {
				return nil, tooLarge
			}
			size, sized = info.Size(), true
		}
	}
	if !sized && limit > maxStreamBytes {
		tooLarge = fmt.Errorf("%s is larger than the limit of %d MiB for a pipe: save it to a file, which may have %d MiB", name, maxStreamBytes>>20, limit>>20)
		limit = maxStreamBytes
	}
	content, err := load.ReadBounded(in, size, func(read int64) error {
		if read > int64(limit) {
			return tooLarge
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !sized || name == "-" {
		if f.streams == nil {
			f.streams = map[string][]byte{}
		}
		f.streams[name] = content
	}
	return content, nil
}

// Glob returns only regular files, so that an include cannot wait for a pipe or a device.
func (*localFiles) Glob(pattern string) ([]string, error) {
	names, err := filepath.Glob(strings.ReplaceAll(pattern, "[!", "[^"))
	return slices.DeleteFunc(names, func(name string) bool {
		info, err := os.Stat(name)
		return name == "-" || err == nil && !info.Mode().IsRegular()
	}), err
}

// scriptsBeside reads a host's scripts from the directory of its imported file, or else from this machine. That
// directory stands in for both /etc/keepalived and the host's root directory.
func scriptsBeside(file string) script.Reader {
	directory := filepath.Dir(file)
	return func(name string) ([]byte, bool, error) {
		for _, relative := range []string{strings.TrimPrefix(name, conf.Directory+"/"), name} {
			content, err := readScript(filepath.Join(directory, relative))
			if !errors.Is(err, fs.ErrNotExist) {
				return content, false, err
			}
		}
		content, err := readScript(name)
		return content, true, err
	}
}

// readScript reads the start of a regular file. It opens no pipe or device, which could block.
func readScript(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}

	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, min(info.Size(), script.MaxBytes+1)))
}

const scriptsHelp = `

The import reads the scripts that the configuration names, and never runs them. If a script uses
the former cluster manager, its workload is imported Offline. The import looks for a script such
as /opt/check in the directory of the imported file, as opt/check, and then on this machine.`

const exportCIB = "export the CIB as XML with `%s > cib.xml`, then run `kubectl quorate import pacemaker cib.xml`"

// formats are the texts that people give to the wrong importer. The first match counts.
var formats = []struct {
	pattern *regexp.Regexp
	// importer is the subcommand that reads the format, if any does.
	importer, advice string
}{
	{regexp.MustCompile(`<cib[\s>]`), "pacemaker", "this is a Pacemaker CIB: run `kubectl quorate import pacemaker FILE`"},
	{
		regexp.MustCompile(`(?m)^\s*(vrrp_instance|vrrp_script|vrrp_sync_group|virtual_server|global_defs)\b`), "keepalived",
		"this is a keepalived.conf: run `kubectl quorate import keepalived NODE=FILE...`",
	},
	{
		regexp.MustCompile(`(?m)^\s*(totem|nodelist|quorum)\s*\{`), "",
		"this is a corosync.conf, which belongs after --corosync: " + fmt.Sprintf(exportCIB, "cibadmin --query"),
	},
	{
		regexp.MustCompile(`(?m)^\s*(Cluster Summary:|Stack: |Last updated: |(\* )?Current DC: |Full [Ll]ist of [Rr]esources:)|<(crm_mon|pacemaker-result)[\s>]`), "",
		"this is the cluster's status (`pcs status`, `crm status` or `crm_mon`), not its configuration: " + fmt.Sprintf(exportCIB, "cibadmin --query"),
	},
	{
		regexp.MustCompile(`(?m)^\s*(Cluster Name:|Corosync Nodes:|Pacemaker Nodes:|Resource: \S+ \(class=|pcs (-f \S+ )?(resource|stonith|constraint) )`), "",
		"this is the output of `pcs config`: " + fmt.Sprintf(exportCIB, "pcs cluster cib"),
	},
	{
		regexp.MustCompile(`(?m)^(node (\d+: |\$id=)|primitive \S+ \S|property (\$id=|cib-bootstrap-options))`), "",
		"this is the output of `crm configure show`: " + fmt.Sprintf(exportCIB, "cibadmin --query"),
	},
}

// wrongFormat explains why an importer has failed, if its input is in another known format. Otherwise it returns nil.
func wrongFormat(content []byte, importer string) error {
	content = bytes.TrimPrefix(content[:min(len(content), 64<<10)], []byte("\ufeff"))
	for _, format := range formats {
		if !format.pattern.Match(content) {
			continue
		}
		if format.importer == importer {
			return nil
		}
		return errors.New(manual.Commands(format.advice))
	}
	return nil
}
