# See docs/development/releasing.md. go.mod marks the module of a tool as indirect, and Dependabot updates an
# indirect module only if "allow" selects it.
version: 2
updates:
# These modules must have the same library versions, so one pull request updates them all.
- package-ecosystem: gomod
  directories: [/, /hack/controlplane, /hack/etcdutl, /hack/helm, /hack/tools]
  schedule: {interval: weekly}
  cooldown: {default-days: 7}
  allow:
  - dependency-type: all
  ignore:
  # A standalone cluster cannot skip a minor version of these.
  - {dependency-name: "k8s.io/*", update-types: ["version-update:semver-minor"]}
  - {dependency-name: "go.etcd.io/*", update-types: ["version-update:semver-minor"]}
  # These follow the minor version of Kubernetes.
  - {dependency-name: sigs.k8s.io/controller-runtime, update-types: ["version-update:semver-minor"]}
  - {dependency-name: sigs.k8s.io/controller-tools, update-types: ["version-update:semver-minor"]}
  - {dependency-name: "helm.sh/*", update-types: ["version-update:semver-minor"]}
  - {dependency-name: k8s.io/kube-openapi}
  groups:
    product:
      patterns: ["*"]
- package-ecosystem: gomod
  directories:
  - /hack/actionlint
  - /hack/apidiff
  - /hack/govulncheck
  - /hack/kustomize
  - /hack/lint
  - /hack/nfpm
  - /hack/sbom
  schedule: {interval: monthly}
  cooldown: {default-days: 7}
  # Only the tools themselves: each chooses the versions of its libraries.
  allow:
  - {dependency-type: direct}
  - {dependency-type: all, dependency-name: github.com/golangci/golangci-lint/v2}
  - {dependency-type: all, dependency-name: github.com/goreleaser/nfpm/v2}
  - {dependency-type: all, dependency-name: github.com/rhysd/actionlint}
  - {dependency-type: all, dependency-name: golang.org/x/exp}
  - {dependency-type: all, dependency-name: golang.org/x/vuln}
  - {dependency-type: all, dependency-name: sigs.k8s.io/kustomize/kustomize/v5}
  groups:
    tools:
      patterns: ["*"]
- package-ecosystem: github-actions
  directory: /
  schedule: {interval: monthly}
  cooldown: {default-days: 7}
