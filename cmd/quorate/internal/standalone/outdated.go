package standalone

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/datadir"
	"github.com/quorate/quorate/cmd/quorate/internal/standalone/server"
	"github.com/quorate/quorate/internal/durable"
	"github.com/quorate/quorate/internal/kept"
	"github.com/quorate/quorate/internal/position"
	"github.com/quorate/quorate/internal/proc"
)

// seenPosition returns the newest state of the API's data in this host's copies. The agent's copy speaks for all
// members, because they merge their copies before they start a group without the API (J3).
func seenPosition(ctx context.Context) (position.Position, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var seen position.Position
	text, err := proc.Output(ctx, proc.Command{Path: "quorate-agent", Args: []string{"backup", "--position"}})
	if err == nil {
		err = json.Unmarshal([]byte(text), &seen)
	}
	// There is no save before the end of init.
	if copies, err := hostSaves.newest(); err == nil && seen.Before(copies.Position) {
		seen = copies.Position
	}
	return seen, err
}

// AcceptOld serves data that went back. The agents then stop and revert all that is newer.
func AcceptOld(ctx context.Context, out io.Writer) error {
	if _, err := readMember(); err != nil {
		return err
	}
	api, err := connect()
	if err != nil {
		return err
	}
	if !server.Outdated() || api.answers(ctx) {
		return errors.New("this host is not refusing old data: if another host is, `quorate status` names it")
	}
	entry, err := keepHostCopy(ctx)
	if err != nil {
		return fmt.Errorf("keeping the newer objects: %w", err)
	}
	say(out, "A backup of the newer objects is kept as %s: see `quorate-agent kept list`.", entry.ID)
	withdraw, err := server.AcceptOutdated(ctx)
	if err != nil {
		return err
	}
	defer withdraw()
	if err := await(ctx, "the control plane", api.groupReady); err != nil {
		return err
	}
	say(out, "The API serves the old data.")
	return nil
}

func keepHostCopy(ctx context.Context) (kept.Entry, error) {
	file, err := hostCopy(ctx)
	if err != nil {
		return kept.Entry{}, err
	}
	raw, err := file.Encode()
	if err != nil {
		return kept.Entry{}, err
	}
	path := datadir.Default.Path("newer-objects.json")
	if err := durable.Replace(path, raw, 0o600); err != nil {
		return kept.Entry{}, err
	}
	return datadir.Default.Kept().Move(kept.Request{Paths: []string{path}, Reason: "older API data was accepted", Hold: true})
}
