package postgresql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/kballard/go-shellquote"

	"github.com/quorate/quorate/internal/typespec/pgconf"
)

const (
	stepUpgrade stepName = "upgrade"
	// checksumsByDefaultSince is the first version whose initdb must be told to leave checksums off.
	checksumsByDefaultSince = 18
)

// upgradeSettings follow the spec's parameters in both servers that pg_upgrade starts.
const upgradeSettings = `archive_mode = off
shared_buffers = 128MB
huge_pages = off
ssl = off
max_slot_wal_keep_size = -1
statement_timeout = 0
default_transaction_read_only = off
logging_collector = off
log_destination = stderr
lc_messages = 'C'
`

// initdbQuery returns what pg_upgrade needs to be equal in both databases.
const initdbQuery = `SELECT pg_encoding_to_char(encoding), datcollate, datctype, current_setting('data_checksums'),
	pg_size_bytes(current_setting('wal_segment_size')) >> 20 FROM pg_database WHERE datname = 'template0'`

var (
	// passedStep is a line of pg_upgrade that explains no failure.
	passedStep = regexp.MustCompile(`(?m)^(.* ok|-+|Performing .*|Failure, exiting| *"?/.*)$`)
	// initdbAdvice is about the staged database, which is created again at each attempt.
	initdbAdvice = regexp.MustCompile(`If pg_upgrade fails after this point.*? continuing\. ?`)
	// fileAdvice points to files that are deleted. upgradeFindings takes its place.
	fileAdvice  = regexp.MustCompile(` ?(\*failure\* )?(Consult the last few lines|A list of ).*`)
	loggedCause = regexp.MustCompile(`(?m)(ERROR|FATAL): .*|unrecognized configuration parameter \S+`)
)

// createTarget stages an empty database of the new version, and writes the configuration for pg_upgrade's servers.
func (j *restoreJob) createTarget(ctx context.Context) error {
	s := &j.staged
	session := j.live.newSession()
	row, errQuery := session.Row(ctx, 5, initdbQuery)
	session.Close()
	who, errAccount := serverAccount()
	if err := cmp.Or(errQuery, errAccount, s.makeRunDir(), s.acceptPrograms(ctx)); err != nil {
		return err
	}
	if err := j.live.beginStage(restoredCopy, j.volumes...); err != nil {
		return err
	}
	args := []string{
		"--pgdata", s.spec.DataDirectory, "--username=postgres", "--auth-local=peer", "--auth-host=scram-sha-256",
		"--encoding", row[0], "--lc-collate", row[1], "--lc-ctype", row[2], "--wal-segsize", row[4],
	}
	if row[3] == "on" {
		args = append(args, "--data-checksums")
	} else if s.spec.Version >= checksumsByDefaultSince {
		args = append(args, "--no-data-checksums")
	}
	if wal := findVolume(j.volumes, walDir); wal.Path != "" {
		args = append(args, "--waldir", wal.staged(restoredCopy))
	}
	if _, err := s.runTool(ctx, "initdb", args...); err != nil {
		return err
	}
	settings := defaultSettings + parameterLines(s.spec.Parameters) + fixedSettings + upgradeSettings +
		pgconf.Line("hba_file", s.runPath(accessFile)) + pgconf.Line("ident_file", s.runPath(identFile))
	return errors.Join(
		s.writeRunFile(settingsFile, settings, who.uid),
		s.writeRunFile(accessFile, "local all all peer\n", who.uid),
	)
}

// runUpgrade runs pg_upgrade in the staged run directory, where its script that deletes the old data is discarded.
func (j *restoreJob) runUpgrade(ctx context.Context, onOutput func(string), flags ...string) error {
	s, port := &j.staged, j.live.state.Port
	name := "cluster_name=" + s.inst.Resource.String() // see hasStarted
	options := shellquote.Join("-c", "config_file="+s.runPath(settingsFile), "-c", name)
	args := []string{
		"--chdir", s.runPath(socketDir), s.programPath("pg_upgrade"), "--username=postgres",
		"--old-bindir", j.live.programPath(""), "--old-datadir", j.live.spec.DataDirectory, "--old-options", options,
		"--new-bindir", s.programPath(""), "--new-datadir", s.spec.DataDirectory, "--new-options", options,
		"--old-port", fmt.Sprint(port), "--new-port", fmt.Sprint(port - 1), // these only name Unix sockets
	}
	output, err := s.runStep(ctx, step{Name: stepUpgrade}, onOutput, "/usr/bin/env", append(args, flags...)...)
	if _, failed := errors.AsType[*toolError](err); failed {
		text := strings.Join(strings.Fields(passedStep.ReplaceAllString(output, "")), " ")
		text = fileAdvice.ReplaceAllString(text, "")
		text = initdbAdvice.ReplaceAllString(text, "")
		err = fmt.Errorf("pg_upgrade failed: %.550s %s", text, s.upgradeFindings())
	}
	return errors.Join(err, s.job().Forget())
}

// upgradeFindings returns the objects and errors in pg_upgrade's files, which are deleted with the staged database.
func (s *server) upgradeFindings() string {
	var found []string
	for _, dir := range []string{s.spec.DataDirectory, s.runPath(socketDir)} { // the latter before version 15
		for _, below := range []string{"pg_upgrade_output.d/*", "pg_upgrade_output.d/*/log", ""} {
			paths, _ := filepath.Glob(filepath.Join(dir, below, "*.*"))
			for _, path := range paths {
				raw, _ := readFileIn(dir, strings.TrimPrefix(path, dir+"/"))
				switch filepath.Ext(path) {
				case ".txt":
					found = append(found, strings.Join(strings.Fields(string(raw)), " "))
				case ".log":
					found = append(found, loggedCause.FindAllString(string(raw), 2)...)
				}
			}
		}
	}
	return strings.Join(slices.Compact(found), "; ")
}

// convert stops the primary, and upgrades its data into the staged database.
func (i *instance) convert(ctx context.Context, j *restoreJob) error {
	if err := errors.Join(i.loadState(), i.demote(ctx)); err != nil {
		return err
	}
	before := j.upgradedTablespaces()
	var last string
	err := j.runUpgrade(ctx, func(string) {
		if now := j.staged.toolActivity(); now != last {
			last = now
			i.inst.Report("running pg_upgrade")
		}
	})
	err = errors.Join(err, j.staged.killTools())
	// pg_upgrade builds the new tablespaces beside the old ones. They belong to the staged copy.
	for _, path := range j.upgradedTablespaces() {
		if staged := (volume{Path: filepath.Dir(path)}).staged(restoredCopy); !slices.Contains(before, path) {
			err = errors.Join(err, makeServerDir(staged), os.Rename(path, filepath.Join(staged, filepath.Base(path))))
		}
	}
	return err
}

func (j *restoreJob) upgradedTablespaces() (paths []string) {
	for _, v := range j.live.usableVolumes() {
		for _, name := range namesIn(v.Path) {
			if strings.HasPrefix(name, fmt.Sprintf("PG_%d_", j.staged.spec.Version)) {
				paths = append(paths, filepath.Join(v.Path, name))
			}
		}
	}
	return paths
}

// toolActivity returns a text that changes as the running programs use the disk or start others.
func (s *server) toolActivity() (text string) {
	pids, _ := cgroupOf(s.inst, toolsCgroup).Processes()
	for _, pid := range pids {
		counters, _ := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
		text += fmt.Sprint(pid, storageCounter.FindAllString(string(counters), -1))
	}
	return text
}
