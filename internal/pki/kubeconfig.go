package pki

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"k8s.io/client-go/util/cert"
)

// entryName names the cluster, the user and the context in our kubeconfigs.
const entryName = "quorate"

// kubeconfig is a file that has our cluster and our user. Other entries, and the context's namespace, belong to the administrator.
type kubeconfig struct{ *clientcmdapi.Config }

func newKubeconfig(ca []byte, servers []string) kubeconfig {
	k := kubeconfig{clientcmdapi.NewConfig()}
	k.CurrentContext = entryName
	k.Contexts[entryName] = &clientcmdapi.Context{Cluster: entryName, AuthInfo: entryName}
	k.AuthInfos[entryName] = &clientcmdapi.AuthInfo{}
	k.setServers(ca, servers)
	return k
}

func readKubeconfig(path string) (kubeconfig, error) {
	config, err := clientcmd.LoadFromFile(path)
	if err != nil {
		return kubeconfig{}, fmt.Errorf("reading %s: %w", path, err)
	}
	if config.Clusters[entryName] == nil || config.AuthInfos[entryName] == nil {
		return kubeconfig{}, fmt.Errorf("%s has no cluster and user named %s", path, entryName)
	}
	return kubeconfig{config}, nil
}

func (k kubeconfig) write(path string) error {
	raw, err := clientcmd.Write(*k.Config)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", path, err)
	}
	return writeIfChanged(path, raw)
}

// serverEntry follows the naming of apiservers.OtherServers.
func serverEntry(index int) string {
	if index == 0 {
		return entryName
	}
	return fmt.Sprintf("%s/%d", entryName, index+1)
}

func (k kubeconfig) servers() []string {
	var servers []string
	for i := 0; k.Clusters[serverEntry(i)] != nil; i++ {
		servers = append(servers, k.Clusters[serverEntry(i)].Server)
	}
	return servers
}

func (k kubeconfig) setServers(ca []byte, servers []string) {
	for i := range k.servers() {
		delete(k.Clusters, serverEntry(i))
	}
	for i, server := range servers {
		k.Clusters[serverEntry(i)] = &clientcmdapi.Cluster{Server: server, CertificateAuthorityData: ca, TLSServerName: ServerName}
	}
}

func (k kubeconfig) ca() []byte { return k.Clusters[entryName].CertificateAuthorityData }

func (k kubeconfig) user() *clientcmdapi.AuthInfo { return k.AuthInfos[entryName] }

// certificate returns nil unless the user has a certificate and the matching key.
func (k kubeconfig) certificate() *x509.Certificate {
	pair, err := tls.X509KeyPair(k.user().ClientCertificateData, k.user().ClientKeyData)
	if err != nil {
		return nil
	}
	return pair.Leaf
}

// ReadRoots returns the CAs that a kubeconfig of a standalone cluster trusts.
func ReadRoots(path string) (*x509.CertPool, error) {
	k, err := readKubeconfig(path)
	if err != nil {
		return nil, err
	}
	if current := k.Contexts[k.CurrentContext]; current == nil || current.Cluster != entryName {
		return nil, fmt.Errorf("%s selects another cluster than %s", path, entryName)
	}
	return cert.NewPoolFromBytes(k.ca())
}
