package manifest

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/objectmeta"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/quorate/quorate/pkg/nearest"
)

// checkMetadata validates the metadata as the API server does. The schemas of CRDs do not describe it.
func (k *kind) checkMetadata(object map[string]any) field.ErrorList {
	path := field.NewPath("metadata")
	meta, _, unknown, err := objectmeta.GetObjectMetaWithOptions(object, objectmeta.ObjectMetaOptions{ReturnUnknownFieldPaths: true})
	if err != nil || meta == nil {
		fields, _ := object["metadata"].(map[string]any)
		return malformedMetadata(path, fields)
	}
	var errs field.ErrorList
	for _, p := range unknown {
		parent, name := splitPath(p)
		message := noSuchField
		if parent == "metadata" {
			message += nearest.Hint(name, []string{"name", "namespace", "labels", "annotations", "finalizers", "ownerReferences"})
		}
		errs = append(errs, field.Invalid(field.NewPath(p), name, message))
	}
	meta.Generation, meta.ManagedFields = 0, nil // the API server sets them
	for _, e := range apivalidation.ValidateObjectMeta(meta, k.namespaced, apivalidation.NameIsDNSSubdomain, path) {
		e.Detail = withoutExample(e.Detail)
		errs = append(errs, e)
	}
	slices.SortStableFunc(errs, func(a, b *field.Error) int { return strings.Compare(a.Error(), b.Error()) }) // labels are checked in map order
	return errs
}

// dropNullLabels removes labels and annotations without a value, as kubectl apply does. In a List, kubectl refuses them.
func dropNullLabels(l located, n name) {
	meta, _ := l.object["metadata"].(map[string]any)
	for _, section := range []string{"labels", "annotations"} {
		values, _ := meta[section].(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if values[key] != nil {
				continue
			}
			if l.prefix != "" {
				l.report(n.String(), "metadata."+section, fmt.Sprintf(`%q has no value, which kubectl refuses in a List: write "" or remove it`, key))
			}
			delete(values, key)
		}
	}
}

// malformedMetadata finds the fields that have a wrong type. The decoder's own error names only the first, in Go's terms.
func malformedMetadata(path *field.Path, fields map[string]any) (errs field.ErrorList) {
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		text, err := json.Marshal(map[string]any{key: fields[key]})
		if err == nil {
			err = json.Unmarshal(text, &metav1.ObjectMeta{})
		}
		if err == nil {
			continue
		}
		message := err.Error()
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			message = fmt.Sprintf("a value of type %s is not allowed here", wrong.Value)
			if wrong.Type.Kind() == reflect.String && (wrong.Value == "number" || wrong.Value == "bool") {
				message = mustBeQuoted
			}
		}
		errs = append(errs, field.TypeInvalid(path.Child(key), field.OmitValueType{}, message))
	}
	return errs
}
