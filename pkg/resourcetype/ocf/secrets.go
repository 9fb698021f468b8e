package ocf

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Every action needs the secret parameters, also in the guardian and after a restart of the agent. They are therefore kept while
// the resource runs: one file each in its private directory, which only root can read and which is not part of the run state record.
const (
	secretsDir = "secrets"
	// outputFile takes the output of an agent with secret parameters, until publishOutput moves it to the resource's log.
	outputFile = "output"
)

// private returns a path in the directory that the resource has from its start until it has stopped.
func (s *subject) private(name string) string {
	return filepath.Join(s.inst.RunDir, "ocf", filepath.Base(s.inst.Resource.UID), name)
}

// storeSecrets replaces the private directory with one that holds the secret parameters of this start.
func (s *subject) storeSecrets() error {
	if err := s.removePrivate(); err != nil {
		return err
	}
	if err := os.MkdirAll(s.private(secretsDir), 0o700); err != nil {
		return fmt.Errorf("creating the private directory of %s: %w", s.inst.Resource, err)
	}
	for _, p := range s.spec.OCF.SecretParameters {
		value, known := s.inst.Variables[p.Name]
		if !known {
			return fmt.Errorf("parameter %s of %s: its Secret has not been read", p.Name, s.inst.Resource)
		}
		if err := os.WriteFile(filepath.Join(s.private(secretsDir), filepath.Base(p.Name)), []byte(value), 0o600); err != nil {
			return fmt.Errorf("storing parameter %s of %s: %w", p.Name, s.inst.Resource, err)
		}
	}
	return nil
}

// secrets returns the secret parameters of the start. There are none once the resource has stopped.
func (s *subject) secrets() (map[string]string, error) {
	entries, err := os.ReadDir(s.private(secretsDir))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("reading the secret parameters of %s: %w", s.inst.Resource, err)
	}
	values := map[string]string{}
	for _, e := range entries {
		raw, err := os.ReadFile(filepath.Join(s.private(secretsDir), e.Name()))
		if err != nil {
			return nil, fmt.Errorf("reading the secret parameters of %s: %w", s.inst.Resource, err)
		}
		values[e.Name()] = string(raw)
	}
	return values, nil
}

// removePrivate removes the private directory, after it has published the remaining output.
func (s *subject) removePrivate() error {
	s.publishOutput()
	if err := os.RemoveAll(s.private("")); err != nil {
		return fmt.Errorf("removing the private directory of %s: %w", s.inst.Resource, err)
	}
	return nil
}

// publishing keeps two health checks from moving the same output.
var publishing sync.Mutex

// publishOutput moves what the agent and its daemons have printed to the resource's log, without the secret values. A failure
// loses output, and must not fail an action.
func (s *subject) publishOutput() {
	if err := s.moveOutput(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.inst.Log.Info("Failed to copy the OCF agent's output to its log", "resource", s.inst.Resource.String(), "reason", err.Error())
	}
}

func (s *subject) moveOutput() error {
	publishing.Lock()
	defer publishing.Unlock()
	secrets, err := s.secrets()
	if err != nil || len(secrets) == 0 {
		return err
	}
	raw, err := os.ReadFile(s.private(outputFile))
	if err != nil || len(raw) == 0 {
		return err
	}
	if err := os.Truncate(s.private(outputFile), 0); err != nil {
		return err
	}
	log, err := outlog.Open(outlog.Path(s.inst))
	if err != nil {
		return err
	}
	_, err = log.WriteString(ocf.Conceal(string(raw), secrets))
	return errors.Join(err, log.Close())
}
