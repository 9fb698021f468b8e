package ocf

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Every action needs the secret parameters, also in the guardian and after a restart of the agent. They are therefore kept while
// the resource runs: one file each in its private directory, which only root can read and which is not part of the run state record.
const secretsDir = "secrets"

// private returns a path in the directory that the resource has from its start until it has stopped.
func (s *subject) private(name string) string {
	return filepath.Join(s.inst.RunDir, "ocf", filepath.Base(s.inst.Resource.UID), name)
}

// storeSecrets replaces the private files with the secret parameters of this start. Output of an earlier start is discarded,
// because it may hold other values.
func (s *subject) storeSecrets() error {
	if err := s.discardPrivate(); err != nil {
		return err
	}
	values := map[string]string{}
	for _, p := range s.spec.OCF.SecretParameters {
		value, known := s.inst.Variables[p.Name]
		if !known {
			return fmt.Errorf("parameter %s of %s: its Secret has not been read", p.Name, s.inst.Resource)
		}
		values[p.Name] = value
		s.record.Secrets = append(s.record.Secrets, p.Name)
	}
	if len(values) == 0 {
		return nil
	}
	if err := s.vault.at(s.private(secretsDir)).store(values); err != nil {
		return fmt.Errorf("storing the secret parameters of %s: %w", s.inst.Resource, err)
	}
	return nil
}

// secrets returns the secret parameters of the start, or an error if one of them is lost.
func (s *subject) secrets() (map[string]string, error) {
	names := s.record.Secrets
	if names == nil && !s.record.Begun {
		for _, p := range s.spec.OCF.SecretParameters {
			names = append(names, p.Name)
		}
	}
	if len(names) == 0 {
		return map[string]string{}, nil
	}
	kept := s.vault.at(s.private(secretsDir))
	values, err := kept.load(names)
	if err != nil {
		return nil, fmt.Errorf("not running %s for %s: %w", s.agent, s.inst.Resource, err)
	}
	kept.maintain(s.cgroup.Path(), s.inst.Log.WithValues("resource", s.inst.Resource.String()))
	return values, nil
}

// removePrivate removes the private files, after it has published the remaining output.
func (s *subject) removePrivate() error {
	s.publishOutput()
	return s.discardPrivate()
}

func (s *subject) discardPrivate() error {
	s.vault.forget(s.private(secretsDir))
	if err := errors.Join(os.RemoveAll(string(outlog.PrivateOf(s.inst))), os.RemoveAll(s.private(""))); err != nil {
		return fmt.Errorf("removing the private files of %s: %w", s.inst.Resource, err)
	}
	return nil
}

// publishOutput moves what the agent and its daemons have printed to the resource's log, without the secret values. A failure
// loses output, and must not fail an action.
func (s *subject) publishOutput() {
	if len(s.record.Secrets) == 0 {
		return
	}
	if err := s.moveOutput(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.inst.Log.Info("Failed to copy the OCF agent's output to its log", "resource", s.inst.Resource.String(), "reason", err.Error())
	}
}

func (s *subject) moveOutput() error {
	secrets, err := s.secrets()
	if err != nil {
		return err
	}
	publishing := &s.vault.at(s.private(secretsDir)).publishing
	publishing.Lock()
	defer publishing.Unlock()
	raw, err := outlog.PrivateOf(s.inst).Drain()
	text := ocf.Conceal(string(raw), secrets)
	if err != nil || text == "" {
		return err
	}
	log, err := outlog.Open(outlog.Path(s.inst))
	if err != nil {
		return err
	}
	_, err = log.WriteString(text)
	return errors.Join(err, log.Close())
}
