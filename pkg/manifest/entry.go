package manifest

import (
	"fmt"
	"maps"

	"k8s.io/apimachinery/pkg/runtime"

	"github.com/quorate/quorate/api/v1alpha1"
)

// entry is an object that was read, with where it stands.
type entry struct {
	located
	name
	// schema is nil if the object has a wrong apiVersion.
	schema *kind
	old    map[string]any

	// typed is nil if the object cannot be converted.
	typed              any
	problems, warnings []Problem
}

// admit validates the object and converts it. It changes only the entry, so entries may be admitted in parallel.
func (e *entry) admit() {
	meta, _ := e.object["metadata"].(map[string]any) // it has a name
	if _, isString := meta["namespace"].(string); isString || meta["namespace"] == nil {
		if delete(meta, "namespace"); e.schema.namespaced {
			meta["namespace"] = e.namespace
		}
	}
	errs := e.schema.admit(e.object, e.old)
	for _, err := range errs[:min(len(errs), maxProblems)] {
		e.problems = append(e.problems, e.problemAt(e.name.String(), err.Field, describe(e.schema, err)))
	}
	if more := len(errs) - maxProblems; more > 0 {
		e.problems = append(e.problems, e.problemAt(e.name.String(), "", fmt.Sprintf("%d more errors are not listed", more)))
	}
	err := e.convert(e.object)
	if _, hasStatus := e.object["status"]; err != nil && hasStatus {
		request := maps.Clone(e.object)
		if delete(request, "status"); e.convert(request) == nil {
			e.warnings = append(e.warnings, e.problemAt(e.name.String(), "status", "the status is invalid, and is ignored: "+err.Error()))
			return
		}
	}
	// What the schema accepts can be converted, so this error matters only if there is no other.
	if err != nil && len(e.problems) == 0 {
		e.problems = append(e.problems, e.problemAt(e.name.String(), "", err.Error()))
	}
}

// convert sets typed.
func (e *entry) convert(object map[string]any) error {
	var typed any
	switch e.kind {
	case "Cluster":
		typed = &v1alpha1.Cluster{}
	case "Node":
		typed = &v1alpha1.Node{}
	case "QuorumConfig":
		typed = &v1alpha1.QuorumConfig{}
	case "ResourceGroup":
		typed = &v1alpha1.ResourceGroup{}
	case "Resource":
		typed = &v1alpha1.Resource{}
	default:
		return fmt.Errorf("this version does not support kind %s", e.kind)
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object, typed); err != nil {
		return err
	}
	e.typed = typed
	return nil
}

// partial reports whether the spec was converted only in part.
func (e *entry) partial() bool {
	switch o := e.typed.(type) {
	case *v1alpha1.ResourceGroup:
		return o.Spec.DecodeError != ""
	case *v1alpha1.Resource:
		return o.Spec.DecodeError != ""
	}
	return false
}
