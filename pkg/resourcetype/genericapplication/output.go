package genericapplication

import (
	"errors"
	"fmt"
	"os"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// systemdCat connects its output to journalSocket and becomes a command (systemd-cat(1)): nothing stays in between that could end before it.
const systemdCat, journalSocket = "/usr/bin/systemd-cat", "/run/systemd/journal/stdout"

// openLog opens the application's file. It is its user's, for programs that open /dev/stdout.
func openLog(inst *resourcetype.Instance, who account) (*os.File, error) {
	out, err := outlog.Open(outlog.Path(inst))
	if err != nil {
		return nil, err
	}
	if err := out.Chown(who.uid, -1); err != nil {
		return nil, errors.Join(fmt.Errorf("connecting the application to its log: %w", err), out.Close())
	}
	return out, nil
}

// journalRuns says what to do if the output is to go to a journal that this host does not have.
func journalRuns(p *v1alpha1.GenericApplication) error {
	if p.Output != v1alpha1.OutputJournal {
		return nil
	}
	for _, needed := range []string{systemdCat, journalSocket} {
		if _, err := os.Stat(needed); err != nil {
			return fmt.Errorf("this host has no journal (%w): start systemd-journald, or set genericApplication.output to File", err)
		}
	}
	return nil
}

func identifier(inst *resourcetype.Instance) string {
	return inst.Resource.Namespace + "." + inst.Resource.Name
}

// toJournal goes in front of a command whose output is to go there.
func toJournal(inst *resourcetype.Instance, p *v1alpha1.GenericApplication) []string {
	if p.Output != v1alpha1.OutputJournal {
		return nil
	}
	return []string{systemdCat, "--identifier=" + identifier(inst), "--"}
}
