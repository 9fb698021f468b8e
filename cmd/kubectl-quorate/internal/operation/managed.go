package operation

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/quorate/quorate/pkg/replica"
)

// Manager is a deployment tool that owns an object. The zero value means that there is none.
type Manager struct {
	// Tool is "Flux", "Argo CD" or "Helm".
	Tool string
	// Source names the tool's own object, such as `Kustomization "flux-system/apps"`. It may be empty.
	Source string
}

const (
	flux   = "Flux"
	argoCD = "Argo CD"
	helm   = "Helm"

	fluxKustomize = "kustomize.toolkit.fluxcd.io/"
	fluxHelm      = "helm.toolkit.fluxcd.io/"
)

// fieldManagers are the names under which the tools write.
var fieldManagers = map[string]string{
	"kustomize-controller": flux, "helm-controller": flux, "argocd-controller": argoCD, "argocd-application-controller": argoCD, "helm": helm,
}

// ManagedBy recognises the tool from the object's labels, annotations and field managers. Flux and Argo CD come before Helm,
// because both install charts. The label app.kubernetes.io/instance alone proves nothing, because many tools set it.
func ManagedBy(object metav1.Object) Manager {
	labels, annotations := object.GetLabels(), object.GetAnnotations()
	if labels[fluxKustomize+"reconcile"] == "disabled" || annotations[fluxKustomize+"reconcile"] == "disabled" {
		return Manager{}
	}
	tracked, _, _ := strings.Cut(annotations["argocd.argoproj.io/tracking-id"], ":")
	for _, m := range []Manager{
		{flux, source("HelmRelease", labels[fluxHelm+"namespace"], labels[fluxHelm+"name"])},
		{flux, source("Kustomization", labels[fluxKustomize+"namespace"], labels[fluxKustomize+"name"])},
		{argoCD, source("Application", "", cmp.Or(tracked, labels["argocd.argoproj.io/instance"]))},
	} {
		if m.Source != "" {
			return m
		}
	}
	writers := map[string]bool{}
	for _, entry := range object.GetManagedFields() {
		writers[fieldManagers[entry.Manager]] = true
	}
	release := source("release", annotations["meta.helm.sh/release-namespace"], annotations["meta.helm.sh/release-name"])
	switch {
	case writers[flux]:
		return Manager{Tool: flux}
	case writers[argoCD]:
		return Manager{argoCD, source("Application", "", labels["app.kubernetes.io/instance"])}
	case writers[helm], release != "", labels["app.kubernetes.io/managed-by"] == helm:
		return Manager{helm, release}
	}
	return Manager{}
}

// source quotes the name, because an annotation may contain anything.
func source(kind, namespace, name string) string {
	if name == "" {
		return ""
	}
	return fmt.Sprintf("%s %.120q", kind, path.Join(namespace, name))
}

// GitOpsWarning returns the warning to show before an object is edited or deleted, or "" if no tool manages it.
func GitOpsWarning(object client.Object) string {
	m := ManagedBy(object)
	if m.Tool == "" {
		return ""
	}
	tool, advice := m.Tool, "its next sync may undo this change; make the change in Git too"
	if m.Source != "" {
		tool += " (" + m.Source + ")"
	}
	if m.Tool == helm {
		advice = "the next upgrade may undo this change; make the change in the chart or its values too"
	}
	return fmt.Sprintf("%s is managed by %s: %s", Describe(object), tool, advice)
}

// GitOpsWarnings returns the warnings for the plan's Subjects.
func (r *Plan) GitOpsWarnings() []string {
	if !r.Lasting() {
		return nil
	}
	var warnings []string
	for _, object := range r.Subjects() {
		if warning := GitOpsWarning(object); warning != "" {
			warnings = append(warnings, warning)
		}
	}
	return warnings
}

// Lasting reports whether the plan changes something that a manifest describes. A move, a retry and an injected failure only
// set an annotation, which deployment tools leave alone.
func (r *Plan) Lasting() bool {
	if r.deletion != nil || r.renamed != nil {
		return true
	}
	return slices.ContainsFunc(r.Changes, func(c replica.Change) bool { return strings.HasPrefix(string(c.Field), "spec") })
}
