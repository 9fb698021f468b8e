// Package kubernetes tests Quorate beside kubelets, other pods, Helm and GitOps tools.
package kubernetes
