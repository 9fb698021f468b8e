package scripted

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/internal/durable"
)

// restoreInterval is how often deleted files of secret parameters are rewritten, as the lease and the records are.
const restoreInterval = time.Second

// Vault keeps the secret parameters of running resources in memory, in case another program deletes their files.
type Vault struct {
	mu    sync.Mutex
	byDir map[string]*keptSecrets
}

// keptSecrets are the secret parameters of one resource.
type keptSecrets struct {
	dir string
	// publishing keeps two health checks from moving the same output.
	publishing sync.Mutex

	mu         sync.Mutex
	values     map[string]string
	maintained bool
}

func (v *Vault) at(dir string) *keptSecrets {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.byDir == nil {
		v.byDir = map[string]*keptSecrets{}
	}
	if v.byDir[dir] == nil {
		v.byDir[dir] = &keptSecrets{dir: dir}
	}
	return v.byDir[dir]
}

// forget drops the values, so that their files are not restored.
func (v *Vault) forget(dir string) {
	v.mu.Lock()
	k := v.byDir[dir]
	delete(v.byDir, dir)
	v.mu.Unlock()
	if k != nil {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.values = nil
	}
}

func (k *keptSecrets) path(name string) string { return filepath.Join(k.dir, filepath.Base(name)) }

func (k *keptSecrets) store(values map[string]string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.values = values
	return k.syncFiles()
}

// load returns the named values. A file takes precedence over memory, because another process may have restarted the resource.
func (k *keptSecrets) load(names []string) (map[string]string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	values := map[string]string{}
	for _, name := range names {
		value, known := k.values[name]
		if raw, err := os.ReadFile(k.path(name)); err == nil {
			value = string(raw)
		} else if !known {
			return nil, fmt.Errorf("the value of the secret parameter %s is lost: %w: reboot the host if the resource still runs", name, err)
		}
		values[name] = value
	}
	k.values = values
	_ = k.syncFiles() // the action does not need the files; maintain retries and logs a failure
	return maps.Clone(values), nil
}

// syncFiles writes the files that are missing, and reads the others. The caller holds mu.
func (k *keptSecrets) syncFiles() error {
	for name, value := range k.values {
		if raw, err := os.ReadFile(k.path(name)); err == nil {
			k.values[name] = string(raw)
		} else if err := k.write(name, value); err != nil {
			return err
		}
	}
	return nil
}

// write renames the file into place, so that no process reads a part of a value.
func (k *keptSecrets) write(name, value string) error {
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		return err
	}
	return durable.ReplaceVolatile(k.path(name), []byte(value), 0o600)
}

// maintain restores the files in the background, because the guardian or the next agent may need them before the next health
// check. It ends when the resource's cgroup is gone, which also shows a stop by another process.
func (k *keptSecrets) maintain(cgroup string, log logr.Logger) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.maintained {
		return
	}
	k.maintained = true
	go func() {
		for running := true; running; running = k.restore(cgroup, log) {
			time.Sleep(restoreInterval)
		}
	}()
}

// restore rewrites missing files, and reports whether the resource still runs.
func (k *keptSecrets) restore(cgroup string, log logr.Logger) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	if _, err := os.Stat(cgroup); err != nil || k.values == nil {
		k.maintained = false
		return false
	}
	if err := k.syncFiles(); err != nil {
		log.Error(err, "Failed to restore the secret parameters of a resource; the guardian may be unable to stop it")
	}
	return true
}
