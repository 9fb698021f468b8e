package pki

import (
	"crypto/tls"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/quorate/quorate/internal/durable"
)

// clientFiles is the current user of any kubeconfig, whose certificate and key may be embedded or in files.
type clientFiles struct {
	config          *clientcmdapi.Config
	user            *clientcmdapi.AuthInfo
	certPEM, keyPEM []byte
}

func readClientFiles(kubeconfig string) (clientFiles, error) {
	config, err := clientcmd.LoadFromFile(kubeconfig)
	if err != nil {
		return clientFiles{}, err
	}
	current := config.Contexts[config.CurrentContext]
	if current == nil || config.AuthInfos[current.AuthInfo] == nil {
		return clientFiles{}, fmt.Errorf("%s has no current user", kubeconfig)
	}
	user := config.AuthInfos[current.AuthInfo]
	flat, dir := *user, filepath.Dir(kubeconfig)
	err = errors.Join(
		clientcmdapi.FlattenContent(&flat.ClientCertificate, &flat.ClientCertificateData, dir),
		clientcmdapi.FlattenContent(&flat.ClientKey, &flat.ClientKeyData, dir),
	)
	return clientFiles{config: config, user: user, certPEM: flat.ClientCertificateData, keyPEM: flat.ClientKeyData}, err
}

// ReadClientCertificate returns the certificate and the key of a kubeconfig's current user.
func ReadClientCertificate(kubeconfig string) (*tls.Certificate, error) {
	files, err := readClientFiles(kubeconfig)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(files.certPEM, files.keyPEM)
	if err != nil {
		return nil, fmt.Errorf("reading the client certificate of %s: %w", kubeconfig, err)
	}
	return &pair, nil
}

// ReplaceClientCertificate stores a new certificate for the same key where the old one is. It changes one file, atomically.
func ReplaceClientCertificate(kubeconfig string, certPEM []byte) error {
	files, err := readClientFiles(kubeconfig)
	if err != nil {
		return err
	}
	if _, err := tls.X509KeyPair(certPEM, files.keyPEM); err != nil {
		return fmt.Errorf("the new certificate does not fit the key of %s: %w", kubeconfig, err)
	}
	if file := files.user.ClientCertificate; file != "" {
		return replaceTarget(clientcmdapi.ResolvePath(file, filepath.Dir(kubeconfig)), append(withoutCertificates(files.certPEM), certPEM...))
	}
	files.user.ClientCertificateData = certPEM
	raw, err := clientcmd.Write(*files.config)
	if err != nil {
		return fmt.Errorf("encoding %s: %w", kubeconfig, err)
	}
	return replaceTarget(kubeconfig, raw)
}

// withoutCertificates returns the key, if a certificate's file also holds that.
func withoutCertificates(content []byte) []byte {
	var kept []byte
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			kept = append(kept, pem.EncodeToMemory(block)...)
		}
	}
	return kept
}

// replaceTarget keeps an administrator's symbolic link and file mode.
func replaceTarget(path string, content []byte) error {
	target, err := filepath.EvalSymlinks(path)
	if err != nil {
		return err
	}
	info, err := os.Stat(target)
	if err != nil {
		return err
	}
	return durable.Replace(target, content, info.Mode().Perm())
}
