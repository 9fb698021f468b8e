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
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/wire"
)

const (
	// reasonDataDamaged is about the instance's own files, and reasonCopiesDiffer about the primary's.
	reasonDataDamaged  = "DataDamaged"
	reasonCopiesDiffer = "CopiesDiffer"
	reasonNotVerified  = "NotVerified"

	// verifyMark, in the work directory, requests a verification. It is removed when that has a result.
	verifyMark = "verify"
	// verifyRate is in bytes per second.
	verifyRate = 32 << 20
	// verifyDelay keeps the first verification out of the way of a failover.
	verifyDelay = 20 * time.Second
	// The pause after a verification is a multiple of its duration, within these bounds.
	verifyPauseFactor   = 100
	shortestVerifyPause = 5 * time.Minute
	longestVerifyPause  = 7 * 24 * time.Hour
	// failuresBeforeReport is the number of verifications in a row that may end without a result.
	failuresBeforeReport = 3
)

// finding is damage that a verification has found.
type finding struct {
	reason, message string
	// unfit is true if a promotion of this copy would lose rows.
	unfit bool
}

func (f *finding) Error() string { return f.message }

// verifyMemory schedules the verifications of a running server.
type verifyMemory struct {
	job      *verifyJob
	due      time.Time
	failures int
	found    *finding
}

// verifyJob checks the files of a running server in the background. It changes no data.
type verifyJob struct {
	server
	goal      resourcetype.Goal
	began     time.Time
	requested bool
	relations map[string]relation // by path
	cancel    context.CancelFunc
	result    chan error
}

// stop abandons a running verification, whose base backup would delay a shutdown.
func (m *verifyMemory) stop() {
	if m.job != nil {
		m.job.cancel()
	}
	m.job, m.due, m.failures = nil, time.Time{}, 0
}

// keepVerifying is called for a primary, and for a standby that streams.
func (i *instance) keepVerifying() {
	m := &i.verification
	if m.due.IsZero() {
		m.due = time.Now().Add(verifyDelay)
	}
	if m.job != nil {
		select {
		case err := <-m.job.result:
			i.finishVerification(err)
		default:
		}
		return
	}
	requested := exists(i.workPath(verifyMark))
	due := time.Now().After(m.due) || requested && m.failures < failuresBeforeReport
	if !due || i.goal.Frozen || i.goal.Primary == "" {
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	job := &verifyJob{
		server: *i.server, goal: i.goal, began: time.Now(), requested: requested,
		cancel: cancel, result: make(chan error, 1),
	}
	m.job = job
	go func() {
		defer job.goal.Wake()
		defer cancel()
		job.result <- job.run(ctx)
	}()
}

func (i *instance) finishVerification(err error) {
	m, job := &i.verification, i.verification.job
	took := time.Since(job.began)
	m.job = nil
	found, _ := errors.AsType[*finding](err)
	if err != nil && found == nil {
		i.inst.Log.Error(err, "Failed to verify the data; retrying")
		m.failures++
		m.due = time.Now().Add(time.Duration(m.failures) * max(took, verifyDelay))
		if m.failures >= failuresBeforeReport && m.found == nil {
			message := "the data cannot be verified, so kept data stays: " + err.Error()
			m.found = &finding{reason: reasonNotVerified, message: message}
		}
		return
	}
	m.found, m.failures = found, 0
	m.due = time.Now().Add(min(max(verifyPauseFactor*took, shortestVerifyPause), longestVerifyPause))
	damage := ""
	if found != nil {
		i.inst.Log.Error(found, "Found damaged data; all kept data stays")
		if found.unfit {
			damage = found.message
		}
	}
	i.notes.update(i.server, func(n *notes) { n.Damage = damage })
	if job.requested {
		i.inst.Log.Info("Finished the requested verification", "passed", found == nil)
		_ = os.Remove(i.workPath(verifyMark)) // at worst, it requests another one
	}
}

// reportDamage adds the result of the last verification to the state of a running instance.
func (i *instance) reportDamage(state *resourcetype.InstanceState) {
	if !state.Ready || state.Reason == v1alpha1.InstanceReasonDiverged {
		return
	}
	if damage := i.notes.read(i.server).Damage; damage != "" && state.Role != v1alpha1.RolePrimary {
		state.Ready, state.Forcible = false, true
		state.Reason, state.Message, state.DataID = reasonDataDamaged, damage, i.dataID()
	} else if found := i.verification.found; found != nil && state.Reason == "" {
		state.Reason, state.Message = found.reason, found.message
	}
}

// run lets the kept data expire if every check passes, and withdraws that if one finds damage.
func (j *verifyJob) run(ctx context.Context) error {
	store := j.keptStore(&j.goal)
	checks := []func(context.Context) error{
		j.listRelations, j.compareWithPrimary, j.compareWithKept, j.checkFilesExist, j.verifyChecksums,
	}
	for _, check := range checks {
		err := check(ctx)
		if _, damaged := errors.AsType[*finding](err); damaged && ctx.Err() == nil {
			return errors.Join(err, store.Doubt())
		}
		if err := cmp.Or(ctx.Err(), err); err != nil {
			return err
		}
	}
	if j.state.Promoted { // it has been compared with no other host, and its checksums have not been read
		return nil
	}
	return store.Confirm(j.began)
}

func (j *verifyJob) damaged(what string, losesRows bool) *finding {
	advice := manual.Commands(": check the disk, then replace this copy with kubectl quorate reinitialize")
	if j.state.Promoted {
		advice = ": move the group to an intact copy, or see quorate-agent kept list on the other hosts"
	}
	return &finding{reason: reasonDataDamaged, message: what + advice, unfit: losesRows && !j.state.Promoted}
}

// relation is a replicated table, index or sequence.
type relation struct {
	name    string
	isTable bool
}

// relationsQuery reads only the catalog. Planning a query of a user's table could run that user's code.
const relationsQuery = `SELECT path, format('%I.%s', current_database(), oid::regclass), relkind IN ('r', 't', 'm')
FROM pg_class, pg_relation_filepath(oid) path WHERE relpersistence = 'p' AND path IS NOT NULL`

func (j *verifyJob) listRelations(ctx context.Context) error {
	session := j.newSession()
	databases, err := session.Rows(ctx, 1, "SELECT datname FROM pg_database WHERE datallowconn AND datconnlimit <> -2")
	session.Close()
	j.relations = map[string]relation{}
	for _, database := range databases {
		session.Database = database[0]
		rows, failure := session.Rows(ctx, 3, relationsQuery)
		session.Close()
		err = errors.Join(err, failure)
		for _, row := range rows {
			j.relations[row[0]] = relation{name: row[1], isTable: row[2] == "t"}
		}
	}
	// These are corrupt data, a corrupt index, a missing file and an I/O error.
	failure, _ := errors.AsType[*wire.ServerError](err)
	if failure != nil && slices.Contains([]string{"XX001", "XX002", "58P01", "58030"}, failure.Code) {
		return j.damaged("the catalog is unreadable ("+failure.Message+")", true)
	}
	return err
}

// stillListed reports whether a file still belongs to a relation, which may have been dropped or rewritten.
func (j *verifyJob) stillListed(ctx context.Context, path string) (bool, error) {
	if _, listed := j.relations[path]; !listed {
		return false, nil
	}
	err := j.listRelations(ctx)
	_, listed := j.relations[path]
	return listed && err == nil, err
}

func (j *verifyJob) checkFilesExist(ctx context.Context) error {
	for path, r := range j.relations {
		if exists(filepath.Join(j.spec.DataDirectory, path)) {
			continue
		}
		if listed, err := j.stillListed(ctx, path); err != nil {
			return err
		} else if listed {
			return j.damaged(fmt.Sprintf("the file %s of %s is missing", path, r.name), false)
		}
	}
	return nil
}

// badChecksum matches the warning of pg_basebackup, and captures the database and the file.
var badChecksum = regexp.MustCompile(`checksum verification failed in file "[^"]*?(\w+/\w+)(?:\.\d+)?"`)

// verifyChecksums has a standby read all of its pages for a base backup that is thrown away. On a primary, that would
// switch the WAL segment and write to the archive.
func (j *verifyJob) verifyChecksums(ctx context.Context) error {
	hasTablespaces := len(namesIn(filepath.Join(j.spec.DataDirectory, tablespaceDir))) > 0
	if j.state.Promoted || j.spec.Version < 15 && hasTablespaces { // their backup cannot go to the standard output
		return nil
	}
	output, err := j.discardedBackup(ctx)
	if badChecksum.MatchString(output) { // a page that was being written may have been read in two halves
		output, err = j.discardedBackup(ctx)
	}
	match := badChecksum.FindStringSubmatch(output)
	if match == nil {
		return j.explainTool(ctx, "pg_basebackup", output, err)
	}
	for path, r := range j.relations {
		if strings.HasSuffix("/"+path, "/"+match[1]) {
			return j.damaged(fmt.Sprintf("%s (%s) has a page with a wrong checksum", r.name, path), r.isTable)
		}
	}
	return j.damaged(match[0], false)
}

func (j *verifyJob) discardedBackup(ctx context.Context) (string, error) {
	args := []string{"--target=blackhole"}
	if j.spec.Version < 15 {
		args = []string{"--pgdata=-", "--format=tar"}
	}
	args = append(args, "--host", j.runPath(socketDir), "--port", strconv.Itoa(int(j.state.Port)), "--no-password",
		"--dbname", "options='-c lc_messages=C -c client_min_messages=warning'",
		"--wal-method=none", "--checkpoint=fast", "--no-manifest", "--max-rate", strconv.Itoa(verifyRate>>10))
	command, err := j.command(cgroupOf(j.inst, toolsCgroup), "pg_basebackup", args...)
	if err != nil {
		return "", err
	}
	var output proc.Buffer
	command.Stderr = &output
	err = proc.Run(ctx, command)
	return output.String(), err
}
