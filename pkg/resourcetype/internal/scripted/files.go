// Package scripted has what the resource types OCF and Custom share. Both run an external program for each action, keep secret
// parameters for it, and watch the processes that it starts.
package scripted

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/ocf"
	"github.com/quorate/quorate/pkg/resourcetype"
	"github.com/quorate/quorate/pkg/resourcetype/outlog"
)

// Files are the private files that a resource has from its start until it has stopped.
//
// Every action needs the secret parameters, also in the guardian and after a restart of the agent. They are therefore kept while
// the resource runs: one file each in Dir, which only root can read and which is not part of the run state record.
type Files struct {
	Vault    *Vault
	Instance *resourcetype.Instance
	Dir      string
	// Cgroup exists while the resource runs. Deleted secret files are restored for that long.
	Cgroup string
}

func (f Files) secretsDir() string { return filepath.Join(f.Dir, "secrets") }

// StoreSecrets replaces all private files with the secret parameters of this start, and returns their names. Output of an earlier
// start is discarded, because it may hold other values.
func (f Files) StoreSecrets(parameters []v1alpha1.SecretParameter) ([]string, error) {
	if err := f.discard(); err != nil || len(parameters) == 0 {
		return nil, err
	}
	var names []string
	values := map[string]string{}
	for _, p := range parameters {
		value, known := f.Instance.Variables[p.Name]
		if !known {
			return nil, fmt.Errorf("parameter %s of %s: its Secret has not been read", p.Name, f.Instance.Resource)
		}
		values[p.Name], names = value, append(names, p.Name)
	}
	if err := f.Vault.at(f.secretsDir()).store(values); err != nil {
		return nil, fmt.Errorf("storing the secret parameters of %s: %w", f.Instance.Resource, err)
	}
	return names, nil
}

// Secrets returns the named secret parameters, or an error if one of them is lost.
func (f Files) Secrets(names []string) (map[string]string, error) {
	if len(names) == 0 {
		return map[string]string{}, nil
	}
	kept := f.Vault.at(f.secretsDir())
	values, err := kept.load(names)
	if err != nil {
		return nil, err
	}
	kept.maintain(f.Cgroup, f.Instance.Log.WithValues("resource", f.Instance.Resource.String()))
	return values, nil
}

// OpenOutput opens the file for an action's output: the resource's log or, if the action has secrets, the file that PublishOutput reads.
func (f Files) OpenOutput(hasSecrets bool) (*os.File, error) {
	if hasSecrets {
		return outlog.PrivateOf(f.Instance).Open()
	}
	return outlog.Open(outlog.Path(f.Instance))
}

// Remove publishes the remaining output, and removes the files.
func (f Files) Remove(secrets []string) error {
	f.PublishOutput(secrets)
	return f.discard()
}

func (f Files) discard() error {
	f.Vault.forget(f.secretsDir())
	if err := errors.Join(os.RemoveAll(string(outlog.PrivateOf(f.Instance))), os.RemoveAll(f.Dir)); err != nil {
		return fmt.Errorf("removing the private files of %s: %w", f.Instance.Resource, err)
	}
	return nil
}

// PublishOutput moves what the actions and their daemons have printed to the resource's log, without the values of the named
// secrets. A failure loses output, and must not fail an action.
func (f Files) PublishOutput(secrets []string) {
	if len(secrets) == 0 {
		return
	}
	if err := f.moveOutput(secrets); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Instance.Log.Info("Failed to copy a resource's output to its log", "resource", f.Instance.Resource.String(), "reason", err.Error())
	}
}

func (f Files) moveOutput(names []string) error {
	secrets, err := f.Secrets(names)
	if err != nil {
		return err
	}
	publishing := &f.Vault.at(f.secretsDir()).publishing
	publishing.Lock()
	defer publishing.Unlock()
	raw, err := outlog.PrivateOf(f.Instance).Drain()
	text := ocf.Conceal(string(raw), secrets)
	if err != nil || text == "" {
		return err
	}
	log, err := outlog.Open(outlog.Path(f.Instance))
	if err != nil {
		return err
	}
	_, err = log.WriteString(text)
	return errors.Join(err, log.Close())
}
