package manifest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/nearest"
)

// readObject reads an object, or the items of a List.
func (r *reader) readObject(l located) {
	version, _ := l.object["apiVersion"].(string)
	kindName, _ := l.object["kind"].(string)
	k := r.kinds[kindName]
	_, hasItems := l.object["items"]
	switch {
	case version == "" || kindName == "":
		if k != nil || inOurGroup(version) || hasOurItems(l.object["items"]) {
			r.ours++
		}
		l.report("", "", "not a Kubernetes object: apiVersion and kind are required")
		r.reserve(l, k)
	case hasItems && k == nil, version == "v1" && kindName == "List":
		r.readList(l, version, kindName)
	case version == v1alpha1.SchemeGroupVersion.String():
		r.ours++
		r.readOurs(l, kindName)
	case inOurGroup(version) || k != nil && meantForUs(version, kindName, l.object):
		r.ours++
		l.report(kindName, "apiVersion", fmt.Sprintf("%q is not a supported API version: use %s", version, v1alpha1.SchemeGroupVersion))
		r.reserve(l, k)
	default:
		r.counts.Skipped++
	}
}

func inOurGroup(version string) bool {
	return strings.HasPrefix(version, v1alpha1.SchemeGroupVersion.Group+"/")
}

// hasOurItems reports whether the value is a list with an object of this API.
func hasOurItems(value any) bool {
	items, _ := value.([]any)
	return slices.ContainsFunc(items, func(item any) bool {
		object, _ := item.(map[string]any)
		version, _ := object["apiVersion"].(string)
		return inOurGroup(version)
	})
}

// meantForUs reports whether an object with the name of one of our kinds has a mistaken API group. Other products have kinds with the
// same names.
func meantForUs(version, kindName string, object map[string]any) bool {
	if version == "v1" && kindName == "Node" {
		spec, _ := object["spec"].(map[string]any)
		return spec["clusterName"] != nil || spec["addresses"] != nil
	}
	group, _, _ := strings.Cut(strings.ToLower(version), "/")
	// The group of a custom resource has a dot, and Kubernetes itself has no other kind with one of these names.
	return !strings.Contains(group, ".") || strings.Contains(group, "quorate") || nearest.To(group, []string{v1alpha1.SchemeGroupVersion.Group}) != ""
}

// readList reads the items. As in kubectl, the items of a typed list may leave out both apiVersion and kind.
func (r *reader) readList(l located, version, kindName string) {
	items, isList := l.object["items"].([]any)
	switch {
	case l.prefix != "":
		l.report(kindName, "", "kubectl does not accept a list inside a list: move its items to the outer one")
	case !isList && (l.object["items"] != nil || kindName == "List"):
		l.report(kindName, "items", "must be a list")
		return
	}
	if len(items) > maxDocuments {
		r.ours++
		l.report(kindName, "items", fmt.Sprintf("the list exceeds the limit of %d items: split it", maxDocuments))
		return
	}
	for i, item := range items {
		object, ok := item.(map[string]any)
		if !ok {
			l.report("", fmt.Sprintf("items[%d]", i), "the list item is not an object")
			continue
		}
		if object["apiVersion"] == nil && object["kind"] == nil {
			object["apiVersion"], object["kind"] = version, strings.TrimSuffix(kindName, "List")
		}
		r.readObject(located{document: l.document, prefix: fmt.Sprintf("%sitems[%d].", l.prefix, i), object: object})
	}
}

// readOurs queues an object of this API for validation.
func (r *reader) readOurs(l located, kindName string) {
	r.counts.Checked++
	k := r.kinds[kindName]
	if k == nil {
		hint := nearest.Hint(kindName, slices.Collect(maps.Keys(r.kinds)))
		l.report(kindName, "kind", fmt.Sprintf("there is no kind %q in %s%s", kindName, v1alpha1.SchemeGroupVersion, hint))
		return
	}
	n := r.nameOf(l, k)
	if !checkName(l, n) {
		return
	}
	if earlier := r.entries[n]; earlier != nil && earlier.schema != nil {
		l.report(n.String(), "metadata.name", fmt.Sprintf("the object is already defined at %s:%d", earlier.file.Name, earlier.lineOf("metadata.name")))
		return
	}
	dropNullLabels(l, n)
	e := &entry{located: l, name: n, schema: k}
	if r.opts.Old != nil {
		e.old = r.opts.Old(n.kind, n.namespace, n.name)
	}
	r.entries[n] = e
	r.pending = append(r.pending, e)
}

// reserve records an object with a wrong apiVersion as unreadable, so that references to it cause no further problems.
func (r *reader) reserve(l located, k *kind) {
	if k == nil {
		return
	}
	r.counts.Checked++
	if n := r.nameOf(l, k); n.name != "" && r.entries[n] == nil {
		r.entries[n] = &entry{located: l, name: n}
	}
}

// nameOf returns the name under which the API server would store the object. Like kubectl, it ignores the namespace of a
// cluster-scoped object, which kustomize sets.
func (r *reader) nameOf(l located, k *kind) name {
	meta, _ := l.object["metadata"].(map[string]any)
	n := name{kind: k.name}
	n.name, _ = meta["name"].(string)
	if !k.namespaced {
		return n
	}
	if n.namespace = r.opts.Namespace; meta["namespace"] != nil && meta["namespace"] != "" {
		n.namespace = fmt.Sprint(meta["namespace"]) // checkMetadata reports a wrong type
	}
	return n
}

// checkName reports whether the object has a usable name.
func checkName(l located, n name) bool {
	meta, _ := l.object["metadata"].(map[string]any)
	if other := meta["name"]; n.name == "" {
		message := "the object needs a name"
		if other != nil && other != "" {
			message = fmt.Sprintf("%v is a %T, not a string: put it in quotation marks", other, other)
		}
		l.report(n.kind, "metadata.name", message)
		return false
	}
	if bad := validation.IsDNS1123Subdomain(n.name); len(bad) > 0 {
		l.report(n.String(), "metadata.name", fmt.Sprintf("%q: %s%s", n.name, withoutExample(bad[0]), hostNameHint(n.kind)))
		return false
	}
	return true
}
