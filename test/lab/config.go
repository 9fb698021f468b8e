package lab

import (
	"fmt"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// SetupConfig is for what only the lab's own set-up may ask of the API server, such as its profiles: it bypasses all roles.
func (l *Lab) SetupConfig() (*rest.Config, error) {
	config, err := clientcmd.BuildConfigFromFlags("", l.AdminKubeconfig())
	if err != nil {
		return nil, fmt.Errorf("lab %s: %w", l.layout.Name, err)
	}
	return config, nil
}
