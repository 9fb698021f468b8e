//go:build linux

package collect

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/audit"
	"github.com/quorate/quorate/pkg/runstate"
)

const (
	defaultStateDir = "/var/lib/quorate"
	maxFileSize     = 1 << 20
)

// classifyInstances adds the PostgreSQL primaries to h, which must have its Records. It removes replicas and their tools from byPID,
// because they run without owning the group and without quorum.
//
// PostgreSQL shows its role: only a primary has a WAL writer, and only a server in recovery has a startup process. Any other instance
// counts as promoted while its resource is live in the run state.
func classifyInstances(o HostOptions, h *audit.Host, byPID map[int]audit.Process) error {
	instances, err := os.ReadDir(o.path(filepath.Join(o.RunDir, runstate.InstancesDir)))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("listing instances: %w", err)
	}
	for _, instance := range instances {
		uid := instance.Name()
		live := slices.ContainsFunc(h.Records, func(r audit.Record) bool { return r.UID == uid && r.Live })
		walWriter, recovering := postgresRole(o, byPID, uid)
		if walWriter != 0 {
			h.Primaries = append(h.Primaries, readPrimary(o, uid, walWriter))
		}
		promoted := walWriter != 0 || live && !recovering
		maps.DeleteFunc(byPID, func(_ int, p audit.Process) bool {
			tool := strings.HasSuffix(p.Resource, "-"+uid) // its cgroup is TYPE-PURPOSE-UID
			return tool || p.Resource == uid && !promoted
		})
	}
	return nil
}

// serverTitle matches two of the processes of a server with a cluster_name. A client's backend has "(port)" or "[local]" in its title.
var serverTitle = regexp.MustCompile(`^postgres: \S+: (walwriter|startup)\b[^(\[]*$`)

// postgresRole returns the PID of the resource's WAL writer or 0, and whether it has a startup process.
func postgresRole(o HostOptions, byPID map[int]audit.Process, uid string) (walWriter int, recovering bool) {
	if _, err := os.Stat(o.path(filepath.Join(o.CgroupRoot, "postgresql-"+uid))); err != nil {
		return 0, false // another type, even if its OCF agent runs PostgreSQL
	}
	for pid, p := range byPID {
		if p.Resource != uid {
			continue
		}
		raw, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid)) // it may have exited
		title, _, _ := strings.Cut(string(raw), "\x00")
		switch match := serverTitle.FindStringSubmatch(title); {
		case match == nil:
		case match[1] == "walwriter":
			walWriter = pid
		default:
			recovering = true
		}
	}
	return walWriter, recovering
}

// readPrimary reads a server's configuration and the replication record. pid is one of its processes, which work in its data directory.
func readPrimary(o HostOptions, uid string, pid int) audit.Primary {
	settings, settingsErr := readSmallFile(o.path(filepath.Join(filepath.Clean(o.RunDir)+"-postgresql", uid, "postgresql.conf")))
	overrides, overridesErr := readSmallFile(fmt.Sprintf("/proc/%d/cwd/postgresql.auto.conf", pid))
	if errors.Is(overridesErr, os.ErrNotExist) {
		overridesErr = nil
	}
	// A primary's own record is always in the state directory (O41).
	record, recordErr := readRecord(o.path(filepath.Join(cmp.Or(o.StateDir, defaultStateDir), runstate.InstancesDir, uid, "record.json")))
	if err := cmp.Or(settingsErr, overridesErr, recordErr); err != nil {
		return audit.Primary{Resource: uid, Error: err.Error()}
	}
	return audit.Primary{Resource: uid, StandbyNames: standbyNames(string(settings) + "\n" + string(overrides)), Record: record}
}

func readRecord(path string) (audit.ReplicationRecord, error) {
	var stored struct {
		Record audit.ReplicationRecord `json:"record"`
	}
	raw, err := readSmallFile(path)
	if err != nil {
		return stored.Record, err
	}
	if json.Unmarshal(raw, &stored) != nil || stored.Record.Primary == "" {
		return stored.Record, fmt.Errorf("%s is not a valid replication record", path)
	}
	return stored.Record, nil
}

// readSmallFile follows no link and reads no pipe, because the user postgres can replace the files in its data directory.
func readSmallFile(path string) ([]byte, error) {
	file, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil, cmp.Or(err, fmt.Errorf("%s is not a regular file of at most 1 MiB", path))
	}
	return io.ReadAll(io.LimitReader(file, maxFileSize))
}

var standbyNamesLine = regexp.MustCompile(`(?im)^[ \t]*synchronous_standby_names\b[ \t=]*(?:'([^'\n]*)'|([^\s#]+))`)

// standbyNames returns the last value of synchronous_standby_names in a configuration.
func standbyNames(configuration string) string {
	var value string
	for _, match := range standbyNamesLine.FindAllStringSubmatch(configuration, -1) {
		value = cmp.Or(match[1], match[2])
	}
	return value
}
