package apiservers

import (
	"path/filepath"
	"slices"
	"testing"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
)

func TestServersAddedToTheKubeconfig(t *testing.T) {
	path := filepath.Join(t.TempDir(), "kubeconfig")
	config := clientcmdapi.NewConfig()
	config.CurrentContext, config.Contexts["c"] = "c", &clientcmdapi.Context{Cluster: "c"}
	add := func(name, host string) {
		config.Clusters[name] = &clientcmdapi.Cluster{Server: "https://" + host}
		if err := clientcmd.WriteToFile(*config, path); err != nil {
			t.Fatal(err)
		}
	}
	want := []string{"127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"}
	add("c", want[0])
	add("c/2", want[1])
	s, err := Load(path, nil)
	if err != nil {
		t.Fatal(err)
	}
	add("c/3", want[2])
	if err := s.addFromKubeconfig(); err != nil || !slices.Equal(s.Hosts(), want) {
		t.Errorf("got %v, %v", s.Hosts(), err)
	}
}
