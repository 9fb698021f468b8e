package postgresql

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	// reasonCopiesDiffer is about the primary's files, not the instance's own.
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

// verifyMemory schedules the verifications of a running server.
type verifyMemory struct {
	job      *verifyJob
	due      time.Time
	failures int
	found    *verdict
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
	// compared is true once all relations have been compared with the primary's.
	compared bool
	// found is set as soon as a check finds damage, because the remaining checks may take hours.
	found atomic.Pointer[verdict]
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
			i.recordDamage(m.job.found.Load())
		}
		return
	}
	requested := exists(i.workPath(verifyMark))
	due := time.Now().After(m.due) || requested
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

// recordDamage takes the result of an incomplete verification, which never makes an unfit copy fit again.
func (i *instance) recordDamage(found *verdict) {
	if found == nil || found == i.verification.found {
		return
	}

	i.inst.Log.Error(nil, "Found damaged data; all kept data stays", "damage", found.message)
	i.verification.found = found
	if found.unfit {
		i.notes.update(i.server, func(n *notes) { n.Damage = found.message })
	}
}

func (i *instance) finishVerification(err error) {
	m, job := &i.verification, i.verification.job
	m.job = nil
	found := job.found.Load()
	i.recordDamage(found)

	took := time.Since(job.began)
	pause := min(max(verifyPauseFactor*took, shortestVerifyPause), longestVerifyPause)
	if err != nil {
		i.inst.Log.Error(err, "Failed to verify the data; retrying")
		m.noteFailure(found, err)
		pause = min(pause, time.Duration(m.failures)*max(took, verifyDelay))
	} else {
		m.found = found
		m.failures = 0
		if job.compared && (found == nil || !found.unfit) {
			i.notes.update(i.server, func(n *notes) { n.Damage = "" })
		}
	}
	m.due = time.Now().Add(pause)

	hasResult := err == nil || found != nil || m.failures >= failuresBeforeReport
	if job.requested && hasResult {
		i.inst.Log.Info("Finished the requested verification", "passed", m.found == nil)
		_ = os.Remove(i.workPath(verifyMark)) // at worst, it requests another one
	}
}

// noteFailure counts a verification in which a check has failed. found is the result of its other checks.
func (m *verifyMemory) noteFailure(found *verdict, err error) {
	m.failures++
	cause := fmt.Sprintf("%.600s", err) // each database may add an error
	knowsDamage := m.found != nil && m.found.reason != reasonNotVerified

	switch {
	case found != nil && !found.unfit:
		m.found = &verdict{reason: found.reason, message: found.message + ". A failed check may hide more: " + cause}
	case !knowsDamage && m.failures >= failuresBeforeReport:
		m.found = &verdict{reason: reasonNotVerified, message: "the data cannot be verified, so kept data stays: " + cause}
	}
}

// reportDamage adds the result of the last verification to the state of a running instance.
func (i *instance) reportDamage(state *resourcetype.InstanceState) {
	if !state.Ready || state.Reason == v1alpha1.InstanceReasonDiverged {
		return
	}

	found := i.verification.found
	standby := state.Role != v1alpha1.RolePrimary
	if damage := i.notes.read(i.server).Damage; damage != "" && standby {
		state.Ready, state.Forcible = false, true
		state.Reason, state.Message, state.DataID = v1alpha1.InstanceReasonDataDamaged, damage, i.dataID()
		if found != nil && found.unfit {
			state.Reason = found.reason
		}
		return
	}
	if found == nil {
		return
	}

	if state.Reason == "" {
		state.Reason, state.Message = found.reason, found.message
	}
	if standby && found.reason != reasonCopiesDiffer { // a failover prefers a copy that has passed
		state.Score--
	}
}

// run runs every check, leaves the worst damage in j.found, and returns the first failure of a check. It lets the kept
// data expire if every check passes, and withdraws that if one finds damage.
func (j *verifyJob) run(ctx context.Context) (failure error) {
	store := j.keptStore(&j.goal)
	checks := []func(context.Context) ([]finding, error){
		j.checkCatalog, j.compareWithPrimary, j.checkFilesExist, j.compareWithKept, j.verifyChecksums,
	}

	var all []finding
	for _, check := range checks {
		found, errCheck := check(ctx)
		found, errCatalog := j.withoutDropped(ctx, found)
		if err := ctx.Err(); err != nil {
			return err
		}

		failure = cmp.Or(failure, errCheck, errCatalog)
		if len(found) > 0 {
			all = append(all, found...)
			j.found.Store(judge(all))
			failure = cmp.Or(failure, store.Doubt())
		}
	}

	if failure != nil || len(all) > 0 {
		return failure
	}
	if !j.compared { // this is the primary, or the primary's agent is too old for a comparison
		return nil
	}
	return store.Confirm(j.began)
}

// badChecksum matches the warning of pg_basebackup, and captures the database and the file.
var badChecksum = regexp.MustCompile(`checksum verification failed in file "[^"]*?(\w+/\d+(?:_[a-z]+)?)(?:\.\d+)?"`)

func filesWithBadChecksums(output string) map[string]bool {
	files := map[string]bool{}
	for _, match := range badChecksum.FindAllStringSubmatch(output, -1) {
		files[match[1]] = true
	}
	return files
}

// verifyChecksums has a standby read all of its pages for a base backup that is thrown away. On a primary, that would
// switch the WAL segment and write to the archive.
func (j *verifyJob) verifyChecksums(ctx context.Context) ([]finding, error) {
	hasTablespaces := len(namesIn(filepath.Join(j.spec.DataDirectory, tablespaceDir))) > 0
	if j.state.Promoted || j.spec.Version < 15 && hasTablespaces { // their backup cannot go to the standard output
		return nil, nil
	}

	output, err := j.discardedBackup(ctx)
	bad := filesWithBadChecksums(output)
	if len(bad) > 0 { // a page that was being written may have been read in two halves
		output, err = j.discardedBackup(ctx)
		again := filesWithBadChecksums(output)
		maps.DeleteFunc(bad, func(file string, _ bool) bool { return !again[file] })
	}

	if readToTheEnd := strings.Contains(output, "checksum error occurred"); readToTheEnd && len(bad) > 0 {
		err = nil
	}
	return j.explainChecksums(bad), cmp.Or(j.explainTool(ctx, "pg_basebackup", output, err), checkNothingSkipped(output))
}

func (j *verifyJob) explainChecksums(bad map[string]bool) (found []finding) {
	const text = " has a page with a wrong checksum"

	unlisted := maps.Clone(bad)
	for _, path := range slices.Sorted(maps.Keys(j.relations)) {
		file := filepath.Join(filepath.Base(filepath.Dir(path)), filepath.Base(path))
		if r := j.relations[path]; bad[file] {
			found = append(found, j.damaged(path, fmt.Sprintf("%s (%s)", r.name, path)+text, r.isTable))
			delete(unlisted, file)
		}
	}

	for _, file := range slices.Sorted(maps.Keys(unlisted)) {
		found = append(found, j.damaged("", "the file "+file+text, false))
	}
	return found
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
