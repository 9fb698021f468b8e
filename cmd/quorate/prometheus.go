package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/cmd/quorate/internal/standalone/objects"
	"github.com/quorate/quorate/config"
	"github.com/quorate/quorate/internal/pki"
)

// prometheusConfig names files relative to itself.
const prometheusConfig = `rule_files: [quorate-rules.yml]
scrape_configs:
- job_name: quorate-manager
  scrape_interval: 15s
  scheme: https
  tls_config: {ca_file: quorate-ca.crt, cert_file: quorate-client.crt, key_file: quorate-client.key}
  static_configs:
  - targets: [%q]
`

func prometheusCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "prometheus --output-dir DIR",
		Short: "Write a configuration, alert rules and credentials for Prometheus",
		Long: "Write a configuration, alert rules and a client certificate with which Prometheus reads the metrics.\n" +
			"The certificate has no rights in the API. It works until it expires or this host is evicted.",
	}
	dir := cmd.Flags().String("output-dir", "", "directory to create")
	lifetime := cmd.Flags().Duration(validForFlag, pki.DefaultLifetime, "lifetime of the certificate")
	_ = cmd.MarkFlagRequired("output-dir") // fails only for an undefined flag
	return usesHostKey(cmd, func(host pki.Host, profile pki.Profile) error {
		profile.Lifetime = *lifetime
		files, err := prometheusFiles(host, profile)
		if err := cmp.Or(checkLifetime(*lifetime), err); err != nil {
			return err
		}
		if err := os.Mkdir(*dir, 0o700); err != nil {
			return fmt.Errorf("%w; name a new directory", err)
		}
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(*dir, name), content, 0o600); err != nil {
				return err
			}
		}
		_, err = fmt.Fprintf(cmd.OutOrStdout(), "Copy the files in %s to Prometheus' configuration directory, make its user "+
			"their owner,\nand merge quorate-prometheus.yml into prometheus.yml.\n", *dir)
		return err
	})
}

func prometheusFiles(host pki.Host, profile pki.Profile) (map[string][]byte, error) {
	kubeconfig, err := host.Issue(profile, pki.User("quorate:metrics"), time.Now())
	if err != nil {
		return nil, err
	}
	credentials, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	api, err := url.Parse(profile.Servers[0])
	if err != nil {
		return nil, err
	}
	var object map[string]json.RawMessage
	if err := yaml.Unmarshal(config.PrometheusRule, &object); err != nil {
		return nil, err
	}
	rules, err := yaml.JSONToYAML(object["spec"])
	target := net.JoinHostPort(api.Hostname(), strconv.Itoa(objects.MetricsPort))
	return map[string][]byte{
		"quorate-prometheus.yml": fmt.Appendf(nil, prometheusConfig, target),
		"quorate-rules.yml":      rules,
		"quorate-ca.crt":         credentials.CAData,
		"quorate-client.crt":     credentials.CertData,
		"quorate-client.key":     credentials.KeyData,
	}, err
}
