package postgresql

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/reservedfile"
	"github.com/quorate/quorate/internal/typespec/pgconf"
)

const (
	// savedAccessFile, in the state directory, has the accepted access for a start after a reboot.
	savedAccessFile   = "access.json"
	savedAccessFormat = 1
	// accessRecheck is how often an unchanged spec is checked again, because certificates expire and hosts get repaired.
	accessRecheck = 30 * time.Second
)

// access says who may connect, and how. A server gets only values that have passed tryAccess: with one wrong line, PostgreSQL would
// ignore every later change to pg_hba.conf, including the one that admits the standbys, and would not start again.
type access struct {
	// Rules and Clients are lines of pg_hba.conf.
	Rules   string      `json:"rules,omitempty"`
	Clients string      `json:"clients,omitempty"`
	TLS     credentials `json:"tls,omitzero"`
	// Outdated is set if this host cannot apply the spec, and the primary has another policy. This one may admit clients that the
	// primary refuses, so the server admits none and is not promoted.
	Outdated bool `json:"outdated,omitempty"`
}

// policy identifies the parts that are the same on all hosts.
func (a access) policy() string { return digest(a.Rules, a.Clients, fmt.Sprint(a.TLS.enabled())) }

func digest(parts ...string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}

// accessMemory is the last check of the spec's access.
type accessMemory struct {
	inputs    string
	checkedAt time.Time
	rejection error
	saving    periodic
	saved     atomic.Pointer[access]
}

// specAccess returns the spec's access without its credentials.
func (s *server) specAccess() access {
	var a access
	for _, rule := range s.spec.AccessRules {
		a.Rules += rule + "\n"
	}
	for _, client := range s.spec.Clients {
		a.Clients += pgconf.ClientRule(client) + "\n"
	}
	return a
}

// currentAccess returns the access that is in force. The run state of an older agent has none.
func (s *server) currentAccess() access {
	switch {
	case s.state.Access != nil:
		return *s.state.Access
	case len(s.spec.AccessRules) == 0 && s.spec.TLS == nil:
		return s.specAccess()
	}
	return access{}
}

// acceptAccess takes over the spec's access if it works on this host, and otherwise keeps the last one that did.
func (i *instance) acceptAccess(ctx context.Context) error {
	m := &i.accessCheck
	inputs := digest(i.specAccess().policy(), parameterLines(i.spec.Parameters), i.credentialsStamp())
	// Only a failure or a certificate makes the check expensive. It is then repeated only when there is a reason.
	cheap := m.rejection == nil && i.spec.TLS == nil
	if cheap || inputs != m.inputs || i.state.Access == nil || time.Since(m.checkedAt) > accessRecheck {
		err := i.updateAccess(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		m.inputs, m.checkedAt, m.rejection = inputs, time.Now(), err
	}
	return cmp.Or(m.rejection, i.saveAccess())
}

func (i *instance) updateAccess(ctx context.Context) error {
	wanted := i.specAccess()
	var err error
	if wanted.TLS, err = i.readCredentials(ctx); err == nil {
		err = i.switchAccess(ctx, wanted)
	}
	if err == nil {
		return nil
	}
	if i.state.Access == nil {
		i.state.Access = i.loadAccess()
	}
	// A failed renewal must not hold back a change of the rules.
	if last := i.currentAccess().TLS; i.spec.TLS != nil && last.enabled() && last != wanted.TLS {
		wanted.TLS = last
		if i.switchAccess(ctx, wanted) == nil {
			return fmt.Errorf("postgreSQL.tls is not applied, and the server keeps its last valid certificate: %w", err)
		}
	}
	return fmt.Errorf("changes to postgreSQL.clients, accessRules and tls are not applied; correct them: %w", err)
}

func (i *instance) switchAccess(ctx context.Context, wanted access) error {
	if field, err := pgconf.CheckAccess(i.spec); err != nil {
		return fmt.Errorf("%s: %w", field, err)
	}
	if i.state.Access != nil && *i.state.Access == wanted {
		return nil
	}
	if err := i.tryAccess(ctx, wanted); err != nil {
		return err
	}
	i.state.Access = &wanted
	return nil
}

// compareAccess updates access.Outdated from the primary's policy, which an older agent does not report.
func (i *instance) compareAccess(primary string) {
	if i.accessCheck.rejection == nil || primary == "" {
		return
	}
	own := i.currentAccess()
	wanted := i.specAccess()
	wanted.TLS = own.TLS
	followsSpec := own.policy() == wanted.policy() && own.TLS.enabled() == (i.spec.TLS != nil)
	own.Outdated = !followsSpec && own.policy() != primary
	i.state.Access = &own
}

// saveAccess stores a changed access in the state directory.
func (i *instance) saveAccess() error {
	m, current := &i.accessCheck, i.state.Access
	if saved := m.saved.Load(); current == nil || saved != nil && *saved == *current {
		return nil
	}
	path := filepath.Join(i.goal.StateDir, savedAccessFile)
	return m.saving.keep(0, func() error {
		raw, err := fileformat.Marshal(savedAccessFormat, *current)
		if err == nil {
			err = reservedfile.WriteSync(path, raw)
		}
		if err != nil {
			return fmt.Errorf("saving the access rules for the next boot: %w", err)
		}
		m.saved.Store(current)
		return nil
	})
}

// loadAccess returns nil if there is no readable copy. The server then waits for a valid spec.
func (i *instance) loadAccess() *access {
	var saved access
	raw, err := reservedfile.Read(filepath.Join(i.goal.StateDir, savedAccessFile))
	if err != nil || fileformat.Unmarshal(raw, savedAccessFormat, &saved) != nil {
		return nil
	}
	return &saved
}

// isTLSParameter reports whether a parameter belongs to the credentials while those are in use.
func isTLSParameter(name string) bool {
	first, _, _ := strings.Cut(strings.ToLower(name), "_")
	return first == "ssl"
}
