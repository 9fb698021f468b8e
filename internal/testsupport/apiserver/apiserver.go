// Package apiserver starts the real API servers of tests, with settings that save time.
package apiserver

import (
	"errors"
	"os"
	"testing"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
)

// Start starts the environment. In a test, etcd does not wait for the disk, and both servers collect garbage less
// often. A benchmark program gets the defaults.
func Start(env *envtest.Environment) (*rest.Config, error) {
	if !testing.Testing() {
		return env.Start()
	}
	// envtest adds this flag only if etcd's help lists it. Debian's etcd 3.4 supports it without listing it.
	env.ControlPlane.Etcd = &envtest.Etcd{}
	env.ControlPlane.Etcd.Configure().Set("unsafe-no-fsync", "true")
	if _, set := os.LookupEnv("GOGC"); set {
		return env.Start()
	}
	// The servers inherit this process's environment; envtest has no other way to pass a variable.
	if err := os.Setenv("GOGC", "400"); err != nil {
		return nil, err
	}
	config, err := env.Start()
	return config, errors.Join(err, os.Unsetenv("GOGC"))
}
