package main

import (
	"testing"

	"github.com/quorate/quorate/cmd/kubectl-quorate/internal/cli"
)

// TestLintReadsManifests uses the files that test/api compares with kubectl and the API server.
func TestLintReadsManifests(t *testing.T) {
	const (
		dir     = "../../test/api/testdata/manifests/"
		clean   = "errors: 0, warnings: 0, objects checked: 7, skipped: 0"
		one     = "errors: 1, warnings: 0, objects checked: 7,"
		two     = "errors: 2, warnings: 0, objects checked: 7,"
		address = ": Resource default/web-ip: spec.ipAddress.address"
	)
	for file, want := range map[string][]string{
		"valid.yaml": {clean}, "namespace-on-node.yaml": {clean}, "merge-key-overridden.yaml": {clean}, "json-escaped-slash.yaml": {clean},
		"kustomization-yml": {clean + ", files skipped: 1"}, "repository": {clean + ", files skipped: 2"},
		"kustomization-with-patch": {clean + ", files skipped: 2", "pipe the output of `kubectl kustomize "},
	} {
		look(t, 0, "lint --strict "+dir+file, want...)
	}
	for file, want := range map[string][]string{
		"utf16-wrong-address.yaml":        {one, ":56" + address},
		"crlf-wrong-address.yaml":         {one, ":56" + address},
		"json-stream-wrong-address.yaml":  {one, ":129" + address},
		"line-of-4096-wrong-address.json": {one, ":1" + address},
		"misspelt-namespace-field.yaml":   {two, ":42: ResourceGroup default/web: metadata.namepsace", `did you mean "namespace"?`},
		"numeric-namespace.yaml":          {two, "metadata.namespace: must be a string"},
		"label-with-space.yaml":           {one, ":43: ResourceGroup default/web: metadata.labels"},
		"misspelt-group.yaml":             {one, ":48: Resource: apiVersion"},
		"missing-group.yaml":              {one, ":48: Resource: apiVersion"},
		"node-in-core-group.yaml":         {one, ":32: Node: apiVersion"},
		"duration-in-days.yaml":           {one, "write 24h"},
		"unquoted-off.yaml":               {one, "put the value in quotation marks"},
		"wrong-types.yaml":                {two, "spec.description: must be a string", "spec.restart.threshold: must be of type integer"},
		"node-name-with-dots.yaml":        {two, "spec.hostName"},
		"valid.yaml --cluster stie":       {one, `there is no Cluster "stie" in the manifests; did you mean "site"?`},
	} {
		look(t, cli.ExitFound, "lint "+dir+file, want...)
	}
	look(t, 0, "lint --cluster demo ../../config/samples/balancer.yaml", "the manifests contain no Cluster")
	look(t, 1, "simulate -f "+dir+"utf16-wrong-address.yaml", ":56"+address)
	look(t, 0, "explain rg/web -f "+dir+"kustomization-with-patch", "n2", "was not applied")
}
