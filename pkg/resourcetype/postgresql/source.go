package postgresql

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/internal/lineage"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/postgresql/internal/timeline"
)

// Requests of a standby to the primary's agent. Both are answered with a description.
const (
	requestDescribe = "describe"
	// requestCheckpoint puts the primary's timeline into its control file, where pg_rewind reads it.
	requestCheckpoint = "checkpoint"
)

const (
	// promotionWait is how long a request waits for a promotion, so that standbys follow it without polling fast.
	promotionWait = 500 * time.Millisecond
	// describeTimeout bounds a request for a description.
	describeTimeout = 3 * time.Second
)

var (
	errNotPrimary = errors.New("its server is not promoted")
	validPassword = regexp.MustCompile(`^[A-Z2-7]+$`)
)

// description is what a standby needs to know about a primary.
type description struct {
	SystemID string `json:"systemID"`
	Port     int32  `json:"port"`
	Password string `json:"password"`
	Timeline uint32 `json:"timeline"`
	History  string `json:"history"`
	// Access is missing from older agents.
	Access accessDescription `json:"access,omitzero"`
	// Version is the major version of the data. Older agents leave it out.
	Version int32 `json:"version,omitempty"`
	// OldestTimeline and OldestWAL are the earliest from which a standby can catch up.
	OldestTimeline uint32       `json:"oldestTimeline"`
	OldestWAL      timeline.LSN `json:"oldestWAL"`
}

// source is a peer that has answered as the primary.
type source struct {
	description
	upstream upstream
	history  timeline.History
}

// Serve implements resourcetype.Promotable.
func (t *Type) Serve(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal, from string, request []byte) ([]byte, error) {
	if !slices.ContainsFunc(goal.Peers, func(p resourcetype.Peer) bool { return p.Name == from }) {
		return nil, fmt.Errorf("node %s is not a possible owner of %s", from, inst.Resource)
	}
	if string(request) == requestNewSlot {
		return nil, replaceSlot(ctx, inst, from)
	}
	if version, asked := strings.CutPrefix(string(request), requestVersion); asked {
		return nil, checkVersion(inst, version)
	}
	if string(request) == requestRestart {
		return nil, t.grantRestart(ctx, inst, goal, from)
	}
	if string(request) != requestDescribe && string(request) != requestCheckpoint {
		return t.serveWAL(ctx, inst, goal.StateDir, request)
	}
	s, err := newServer(inst)
	if err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, promotionWait)
	defer cancel()
	if await(waiting, func() (bool, error) {
		return s.loadState() == nil && s.state.Password != "" && s.checkPrimary() == nil, nil
	}) != nil {
		return nil, errNotPrimary
	}
	if string(request) == requestCheckpoint {
		session := s.newSession()
		defer session.Close()
		if _, err := session.Query(ctx, "CHECKPOINT"); err != nil {
			return nil, fmt.Errorf("running a checkpoint: %w", err)
		}
	}
	d, err := s.describe()
	if err != nil {
		return nil, err
	}
	return json.Marshal(d)
}

func (s *server) describe() (description, error) {
	dir := s.spec.DataDirectory
	if s.displaced() {
		return description{}, fmt.Errorf("%s is not the directory that its server uses", dir)
	}
	id, errID := systemID(dir)
	history, errHistory := readHistory(dir)
	entries, errWAL := os.ReadDir(filepath.Join(dir, walDir))
	if err := errors.Join(errID, errHistory, errWAL); err != nil {
		return description{}, err
	}
	d := description{SystemID: id, Port: s.state.Port, Password: s.state.Password, Timeline: history.Timeline, History: history.Text}
	d.Access, d.Version = s.describeAccess(), s.spec.Version
	// A standby fetches the history file of every later timeline, whether that is an ancestor or not.
	for d.OldestTimeline = d.Timeline; exists(filepath.Join(dir, walDir, timeline.FileName(d.OldestTimeline))); {
		d.OldestTimeline--
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			continue // recycled meanwhile
		}
		if start, ok := timeline.SegmentStart(entry.Name(), uint64(info.Size())); ok && (d.OldestWAL == 0 || start < d.OldestWAL) {
			d.OldestWAL = start
		}
	}
	return d, nil
}

// askPrimary returns the goal's primary if it answers as one. It returns neither a source nor an error if the goal names no other node.
func askPrimary(ctx context.Context, s *server, goal resourcetype.Goal, request string) (*source, error) {
	at := slices.IndexFunc(goal.Peers, func(p resourcetype.Peer) bool { return p.Name == goal.Primary })
	if at < 0 || goal.Primary == s.inst.NodeName {
		return nil, nil
	}
	address := goal.Peers[at].Address
	if s.spec.Network != "" {
		address = goal.Peers[at].Addresses[s.spec.Network]
	}
	if !address.IsValid() {
		return nil, fmt.Errorf("the primary %s has no address on the network %q", goal.Primary, s.spec.Network)
	}
	raw, err := goal.Call(ctx, goal.Primary, []byte(request))
	if err != nil {
		return nil, fmt.Errorf("waiting for the primary %s: %w", goal.Primary, err)
	}
	src := &source{}
	if err := json.Unmarshal(raw, &src.description); err != nil || !validPassword.MatchString(src.Password) {
		return nil, fmt.Errorf("the primary %s sent an invalid description", goal.Primary)
	}
	if src.history, err = timeline.Parse(src.Timeline, src.History); err != nil {
		return nil, fmt.Errorf("reading the history of the primary %s: %w", goal.Primary, err)
	}
	src.upstream = upstream{Node: goal.Primary, Host: address.String(), Port: src.Port, Password: src.Password}
	if err := s.storeTrust(src); err != nil {
		return nil, err
	}
	return src, nil
}

// readHistory returns the newest timeline of a data directory, which is the one that its server follows.
func readHistory(dir string) (timeline.History, error) { return historyIn(dir, walDir) }

func historyIn(dir, below string) (timeline.History, error) {
	entries, err := os.ReadDir(filepath.Join(dir, below))
	if err != nil {
		return timeline.History{}, err
	}
	newest := uint32(1)
	for _, entry := range entries {
		if n, ok := timeline.OfFile(entry.Name()); ok {
			newest = max(newest, n)
		}
	}
	var raw []byte
	if newest > 1 {
		if raw, err = readFileIn(dir, filepath.Join(below, timeline.FileName(newest))); err != nil {
			return timeline.History{}, err
		}
	}
	return timeline.Parse(newest, string(raw))
}

// markPromotion makes the history of a newly promoted server unique, and returns the start of its timeline.
func markPromotion(dir, suffix string) (lineage.Point, error) {
	history, err := readHistory(dir)
	start := lineage.Point{Branch: history.Mark(), Offset: uint64(history.Start())}
	if err != nil || start.Branch != "" {
		return start, err
	}
	start.Branch = rand.Text() + suffix
	return start, writeFileIn(dir, filepath.Join(walDir, timeline.FileName(history.Timeline)), history.Text+timeline.MarkLine(start.Branch), 0o600)
}

// restoreAncestors writes the history files that pg_basebackup leaves out. The copy needs them to serve older standbys one day.
func restoreAncestors(dir string) error {
	history, err := readHistory(dir)
	if err != nil {
		return err
	}
	for _, p := range history.Promotions {
		if name := filepath.Join(walDir, timeline.FileName(p.To)); !exists(filepath.Join(dir, name)) {
			if err := writeFileIn(dir, name, history.FileAfter(p), 0o600); err != nil {
				return err
			}
		}
	}
	return nil
}
