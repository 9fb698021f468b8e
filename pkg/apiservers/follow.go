package apiservers

import (
	"context"
	"slices"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/quorate/quorate/internal/tick"
)

// followKubeconfig adds the servers that appear in a kubeconfig with several, as when a host joins a standalone cluster.
func (s *Servers) followKubeconfig(ctx context.Context) {
	if s.certificate.kubeconfig == "" || len(*s.all.Load()) == 1 {
		return
	}
	for tick.Sleep(ctx, 2*reloadInterval) == nil {
		_ = s.addFromKubeconfig() // the known servers stay in use while the file is unusable
	}
}

func (s *Servers) addFromKubeconfig() error {
	raw, err := clientcmd.LoadFromFile(s.certificate.kubeconfig)
	if err != nil {
		return err
	}
	listed, err := OtherServers(*raw, "")
	if err != nil {
		return err
	}
	for _, address := range listed {
		u, err := parse(address, s.first.url)
		if err != nil {
			return err
		}
		if slices.Contains(s.Hosts(), u.Host) {
			continue
		}
		one, err := newServer(s.config, u, pingTimeout, &s.certificate)
		if err != nil {
			return err
		}
		s.all.Store(new(append(slices.Clone(*s.all.Load()), one)))
	}
	return nil
}
