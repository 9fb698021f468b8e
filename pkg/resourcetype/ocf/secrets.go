package ocf

import (
	"fmt"
	"path/filepath"

	"github.com/quorate/quorate/pkg/resourcetype/internal/scripted"
)

// private returns a path in the directory that the resource has from its start until it has stopped.
func (s *subject) private(name string) string {
	return filepath.Join(s.inst.RunDir, "ocf", filepath.Base(s.inst.Resource.UID), name)
}

func (s *subject) files() scripted.Files {
	return scripted.Files{Vault: s.vault, Instance: s.inst, Dir: s.private(""), Cgroup: s.cgroup.Path()}
}

func (s *subject) storeSecrets() (err error) {
	s.record.Secrets, err = s.files().StoreSecrets(s.spec.OCF.SecretParameters)
	return err
}

// secrets returns the secret parameters of the start, or an error if one of them is lost.
func (s *subject) secrets() (map[string]string, error) {
	names := s.record.Secrets
	if names == nil && !s.record.Begun {
		for _, p := range s.spec.OCF.SecretParameters {
			names = append(names, p.Name)
		}
	}
	values, err := s.files().Secrets(names)
	if err != nil {
		return nil, fmt.Errorf("not running %s for %s: %w", s.agent, s.inst.Resource, err)
	}
	return values, nil
}

func (s *subject) removePrivate() error { return s.files().Remove(s.record.Secrets) }

func (s *subject) publishOutput() { s.files().PublishOutput(s.record.Secrets) }
