package checkpoint

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// start advances the start that the monitor waits for, if there is one.
func (w *worker) start() {
	request := w.want.start
	if w.claimed != nil && w.claimed != request { // cancelled
		w.machine.Release()
		w.claimed, w.progress.waiting = nil, nil
	}
	if request == nil || request == w.answered {
		return
	}
	if w.claimed == nil {
		w.claimed, w.claimedAt, w.progress.failure = request, w.now(), ""
		w.machine.Claim(w.now(), w.want.epoch)
	}
	if err := request.mayStart(); err != nil || len(w.want.roots) == 0 {
		w.finishStart(err)
		w.machine.Release()
		return
	}
	hints := w.want.hints
	hints.Accept = w.accepted()
	decision := w.machine.Decide(w.now(), hints)
	if !decision.Ready && w.givenUp(decision.Missing) {
		hints.Accept = w.machine.Replica().Head.Version.String()
		decision = w.machine.Decide(w.now(), hints)
	}
	if !decision.Ready {
		w.progress.waiting, w.progress.lost = decision.Missing, decision.Lost
		return
	}
	_ = os.Remove(w.acceptFile()) // it applies once, and usually does not exist
	if decision.Accepted {
		w.log().Info("Starting from a checkpoint that may be outdated, as an operator has accepted", "version", hints.Accept)
	}
	restored, err := w.restore(decision.Restore)
	if err == nil {
		restoredFrom := ""
		if restored && decision.Restore {
			restoredFrom = w.machine.Replica().Head.Digest
		}
		w.beginSaving(restoredFrom == "")
		w.beginTrial(restoredFrom)
		w.finishStart(nil)
		return
	}
	w.failStart(err)
}

func (w *worker) acceptFile() string { return filepath.Join(w.service.dir, w.uid+acceptSuffix) }

func (w *worker) failStart(err error) {
	w.machine.Release()
	if _, err := w.file.Data(); err != nil {
		w.load() // the replica is damaged or deleted, so the next start must fetch another node's
	}
	w.progress.failure = "the files cannot be restored: " + describe(err)
	w.finishStart(err)
}

func (w *worker) finishStart(err error) {
	w.claimed.done <- err
	w.claimed, w.answered, w.progress.waiting = nil, w.claimed, nil
}

// restore writes the replica's files to the host: all of them, or only the paths that are missing or emptied (O35).
func (w *worker) restore(all bool) (restored bool, err error) {
	replica := w.machine.Replica()
	if replica.Head.Version.IsZero() {
		return false, nil
	}
	saved, err := w.lastSave()
	if err != nil {
		return false, errorIf(all || slices.ContainsFunc(w.want.roots, vacantOnHost), err)
	}
	roots := slices.DeleteFunc(saved.Covered(w.want.roots), func(root string) bool { return !all && !lostOnHost(saved, root) })
	if len(roots) == 0 {
		return false, nil
	}
	if all {
		if err := w.setLocalFilesAside(); err != nil {
			return false, fmt.Errorf("setting this host's own files aside: %w", err)
		}
	}
	if err := w.machine.BeginRestore(); err != nil {
		return false, err
	}
	saved.ResolveOwners()
	if err := saved.Restore(roots); err != nil {
		return false, err
	}
	w.log().Info("Restored a checkpoint", "version", replica.Head.Version.String(), "paths", roots)
	return true, nil
}

func errorIf(matters bool, err error) error {
	if !matters {
		return nil
	}
	return err
}
