// Command testrun runs the tests of hack/tests.txt and records their results. It never retries a test.
// hack/test.sh starts it at the top of the checkout, and describes its commands and variables.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// errReported means that the output already gives the reasons for the failure.
var errReported = errors.New("tests failed")

// runner holds what all commands share.
type runner struct {
	tree      *tree
	table     *table
	skips     skipRules
	store     string
	helpers   map[string]string
	described descriptions
	units     []*unit
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, os.Args[1], os.Args[2:])
	stop()
	if err == nil {
		return
	}
	if !errors.Is(err, errReported) {
		fmt.Fprintln(os.Stderr, "error:", err)
	}
	os.Exit(1)
}

func run(ctx context.Context, command string, selections []string) error {
	r, err := load(ctx, selections)
	if err != nil {
		return err
	}

	switch command {
	case "needs":
		r.printNeeds()
		return nil
	case "list":
		r.list()
		return nil
	case "status":
		return r.status()
	case "budgets":
		return r.budgets()
	case "explain":
		return r.explain(os.Getenv("TEST"), os.Getenv("WHY"))
	}

	if text := os.Getenv("MINUTES"); text != "" {
		minutes, err := strconv.ParseFloat(text, 64)
		if err != nil || minutes <= 0 {
			return fmt.Errorf("MINUTES=%s is not a duration: use a positive number, such as 60", text)
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(minutes*float64(time.Minute)))
		defer cancel()
	}
	if command == "search" {
		return r.search(ctx)
	}
	return r.runPending(ctx)
}

// load reads the checkout, selects the tests, and finds the records that still apply to them.
func load(ctx context.Context, selections []string) (*runner, error) {
	r := &runner{store: os.Getenv("QUORATE_RESULTS"), described: descriptions{}}
	r.helpers = findHelpers(ctx, r.described)
	var err error
	if r.tree, err = readTree(); err != nil {
		return nil, err
	}
	if r.skips, err = loadSkipRules("hack/test-skips.txt"); err != nil {
		return nil, err
	}
	if r.table, err = readTable("hack/tests.txt", r.tree); err != nil {
		return nil, err
	}
	if r.units, err = r.table.choose(selections); err != nil {
		return nil, err
	}
	if r.units, err = narrow(r.units, strings.Fields(os.Getenv("PACKAGES")), os.Getenv("RUN")); err != nil {
		return nil, err
	}

	for _, u := range r.units {
		u.form = cmp.Or(u.formFrom(os.Getenv("INSTALL")), u.form)
		u.inputs = r.tree.inputsOf(u)
		u.key = r.tree.keyOf(u)
		if os.Getenv("AGAIN") == "" && os.Getenv("RUN") == "" {
			u.records = r.loadRecords(u.key)
		}
	}

	if base := os.Getenv("SINCE"); base != "" {
		return r, r.keepAffected(ctx, base)
	}
	return r, nil
}

// keepAffected drops the tests that no change since the base commit can affect.
func (r *runner) keepAffected(ctx context.Context, base string) error {
	const script = `git diff -z --name-only --no-renames "$1" -- && git ls-files -z --others --exclude-standard`
	list := exec.CommandContext(ctx, "sh", "-c", script, "sh", base)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("cannot compare with SINCE=%s: name a commit or branch of this clone", base)
	}
	changed := strings.FieldsFunc(string(out), func(c rune) bool { return c == 0 })

	r.units = slices.DeleteFunc(r.units, func(u *unit) bool {
		// Only a record shows which documents and samples a test opens. Without a valid one, it may open any.
		unknown := u.pkg != "" && len(r.loadRecords(u.key)) == 0
		return !slices.ContainsFunc(changed, func(file string) bool {
			return u.inputs(file) || unknown && !strings.HasSuffix(file, ".go")
		})
	})
	return nil
}

// printNeeds prints the make targets that the pending tests need on one line, and their packages on the next.
func (r *runner) printNeeds() {
	var targets, packages []string
	for _, u := range r.units {
		if len(r.pending(u)) == 0 {
			continue
		}
		for _, target := range u.targets() {
			if !slices.Contains(targets, target) {
				targets = append(targets, target)
			}
		}
		if u.pkg != "" && u.bed != bedCPU {
			packages = append(packages, "./"+u.pkg)
		}
	}
	fmt.Printf("%s\n%s\n", strings.Join(targets, " "), strings.Join(packages, " "))
}
