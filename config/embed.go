// Package config embeds the manifests that a standalone cluster installs, apart from the CRDs (package crd).
package config

import "embed"

// API has the namespace, roles, admission policies and webhook.
//
//go:embed api/namespace.yaml rbac/*.yaml admission/*.yaml webhook/rbac.yaml webhook/configuration.yaml
var API embed.FS

// PrometheusRule has the alerts, for the Prometheus operator.
//
//go:embed monitoring/prometheusrule.yaml
var PrometheusRule []byte
