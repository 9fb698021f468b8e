package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// reporting protects the units' records, and keeps the reports of concurrent jobs apart.
var reporting sync.Mutex

// ownVariable matches the variables that must not reach a test unless the runner sets them.
var ownVariable = regexp.MustCompile(`^(AGAIN|INSTALL|MINUTES|PACKAGES|RUN|SINCE|STAGES|MAKEFLAGS|KUBEBUILDER_ASSETS|QUORATE_(BIN|RESULTS))=`)

// attempt is one execution of a job.
type attempt struct {
	*job
	root string
	// dir holds the job's log, and for each package the names of its tests and Go's log of the files that they opened.
	dir   string
	seed  string
	asked map[*unit][]string

	runs     map[string]*packageRun
	failures bytes.Buffer
	took     cost
}

func (r *runner) runJob(ctx context.Context, j *job) error {
	if !fits(ctx)(j) {
		return nil
	}
	a, err := r.prepare(j)
	if err != nil {
		return err
	}
	if err := a.execute(ctx); err != nil {
		return err
	}

	reporting.Lock()
	defer reporting.Unlock()
	return r.recordAttempt(a, ctx.Err() != nil)
}

func (r *runner) prepare(j *job) (*attempt, error) {
	reporting.Lock()
	defer reporting.Unlock()

	a := &attempt{job: j, seed: os.Getenv("SEED"), asked: map[*unit][]string{}}
	if j.units[0].tier == tierSearch {
		a.seed = cmp.Or(a.seed, strconv.Itoa(1+rand.IntN(1e9)))
	}
	var err error
	if a.root, err = os.Getwd(); err != nil {
		return nil, err
	}
	a.dir = filepath.Join(a.root, "bin", "test-logs", fmt.Sprint(j.units[0].names[0], "-", time.Now().UnixNano()))

	for _, u := range j.units {
		if tests := r.pending(u); len(tests) > 0 {
			a.asked[u] = tests
			pattern := "^(" + strings.Join(tests, "|") + ")$" + u.subtestPattern()
			err = errors.Join(err, writeFile(filepath.Join(a.dir, u.pkg, "tests"), []byte(pattern)))
		}
	}
	return a, err
}

// execute runs the job's command. hack/test-job.sh kills its process group when its input closes, so the job also ends
// if the runner is killed.
func (a *attempt) execute(ctx context.Context) error {
	first := a.units[0]
	args := []string{first.bed, first.command}
	for _, u := range a.units {
		if a.asked[u] != nil && u.pkg != "" {
			args = append(args, "./"+u.pkg)
		}
	}
	cmd := exec.CommandContext(ctx, "hack/test-job.sh", args...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), ownVariable.MatchString), "JOB="+a.dir, "SEED="+a.seed, "INSTALL="+first.form)
	if len(first.targets()) > 0 {
		cmd.Env = append(cmd.Env, "KUBEBUILDER_ASSETS="+a.root+"/bin/controlplane")
	}
	if slices.Contains(first.needs, "build") {
		cmd.Env = append(cmd.Env, "QUORATE_BIN="+a.root+"/bin")
	}

	logFile, logErr := os.Create(filepath.Join(a.dir, "output"))
	lifeline, inputErr := cmd.StdinPipe()
	if err := errors.Join(logErr, inputErr); err != nil {
		return err
	}
	defer logFile.Close()
	log := io.Writer(logFile)
	if os.Getenv("VERBOSE") != "" {
		log = io.MultiWriter(logFile, os.Stdout)
	}

	events, output := io.Pipe()
	cmd.Stdout, cmd.Stderr = output, output
	cmd.Cancel = lifeline.Close
	cmd.WaitDelay = 5 * time.Second // a daemon that a test has left behind may hold the output open
	began := time.Now()
	go func() { _ = output.CloseWithError(runSession(ctx, cmd)) }()
	a.runs = readEvents(events, log, &a.failures)

	if cmd.ProcessState == nil {
		_, err := events.Read(nil)
		return cmp.Or(ctx.Err(), err)
	}
	a.took = cost{Seconds: time.Since(began).Seconds(), CPUSeconds: (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()}
	a.applyExitCode(cmd.ProcessState.Success(), ctx.Err() != nil)
	return nil
}

// applyExitCode gives every asked package an end, unless the job was interrupted before that package had one.
func (a *attempt) applyExitCode(succeeded, interrupted bool) {
	explainedByPackage := slices.ContainsFunc(slices.Collect(maps.Values(a.runs)), func(p *packageRun) bool { return p.end == failed })
	for u := range a.asked {
		p := cmp.Or(a.runs[u.pkg], &packageRun{})
		a.runs[u.pkg] = p
		switch {
		case interrupted:
		case u.pkg == "" && succeeded:
			p.end = passed
		case p.end == "", !succeeded && !explainedByPackage:
			p.end = failed
		}
	}
}

func (r *runner) recordAttempt(a *attempt, interrupted bool) error {
	changed := r.changedFiles()
	outcome, whole := passed, true
	for _, u := range a.units {
		whole = whole && len(a.asked[u]) == len(u.tests)
		if a.asked[u] == nil {
			continue
		}
		results := a.runs[u.pkg].conclude(u, a.asked[u], &a.failures)
		if len(results) == 0 {
			continue
		}

		rec := record{Results: results, Observed: r.observe(a, u), Replay: a.replay(u)}
		u.records = append(u.records, rec)
		if slices.ContainsFunc(a.asked[u], func(test string) bool { return !r.historyOf(u, test).passed() }) {
			outcome = failed
		}

		if i := slices.IndexFunc(changed, func(file string) bool { return u.inputs(file) || rec.Observed[file] != "" }); i >= 0 {
			fmt.Printf("The results of %s are not recorded, because %s has changed during the run.\n", u, changed[i])
		} else if err := r.save(u.key, rec); err != nil {
			return err
		}
	}

	if outcome == failed {
		if other := a.runs[""]; other != nil && a.units[0].pkg != "" {
			a.failures.Write(other.running[""])
		}
		fmt.Printf("%sFAIL %6.0fs  %s: the logs are in %s\n", &a.failures, a.took.Seconds, a.job, a.dir)
		return nil
	}
	if !interrupted {
		fmt.Printf("ok   %6.0fs  %s\n", a.took.Seconds, a.job)
	}
	if whole && !interrupted && os.Getenv("RUN") == "" {
		content, err := json.Marshal(a.took)
		return errors.Join(err, writeFile(r.costFile(a.job), content), os.RemoveAll(a.dir))
	}
	return os.RemoveAll(a.dir)
}

func (a *attempt) replay(u *unit) string {
	command := "hack/test.sh " + u.names[0]
	if a.seed != "" {
		command = "SEED=" + a.seed + " " + command
	}
	return command
}

// observe returns the helpers that a unit had, and the files of the checkout that Go logged as opened by its tests.
func (r *runner) observe(a *attempt, u *unit) map[string]string {
	observed := map[string]string{}
	if len(u.targets()) > 0 {
		maps.Copy(observed, r.helpers)
	}

	log, _ := os.ReadFile(filepath.Join(a.dir, u.pkg, "opened")) // checks and guests write none
	dir := filepath.Join(a.root, u.pkg)
	for line := range strings.Lines(string(log)) {
		action, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		if action == "chdir" {
			dir = name
		}
		file, err := filepath.Rel(a.root, name)
		if err != nil || !filepath.IsLocal(file) || generated(file) {
			continue
		}
		if info, err := os.Stat(file); action == "open" || action == "stat" && (err != nil || !info.IsDir()) {
			observed[file] = r.tree.hashes[file]
		}
	}
	return observed
}

// changedFiles returns the files that were written or removed since hack/test.sh began to build the programs. The
// compiler may have read either version of such a file, even if an edit was undone.
func (r *runner) changedFiles() []string {
	began, _ := strconv.ParseInt(os.Getenv("QUORATE_BEGAN"), 10, 64)
	now, _ := listFiles() // the files of the start are checked in any case
	return slices.DeleteFunc(append(now, r.tree.files...), func(file string) bool {
		info, err := os.Stat(file)
		return err == nil && info.ModTime().UnixNano() < began && r.tree.hashes[file] != ""
	})
}
