// Package output prints imported objects as manifests.
package output

import (
	"encoding/json"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/quorate/quorate/api/v1alpha1"
)

// Formats of manifests.
const (
	YAML = "yaml"
	JSON = "json"
)

// InOrder returns the nodes, and then each group followed by its resources.
func InOrder(nodes []*v1alpha1.Node, groups []*v1alpha1.ResourceGroup, resources []*v1alpha1.Resource) []runtime.Object {
	var objects []runtime.Object
	for _, n := range nodes {
		objects = append(objects, n)
	}
	byGroup := map[string][]runtime.Object{}
	for _, r := range resources {
		byGroup[r.Spec.GroupName] = append(byGroup[r.Spec.GroupName], r)
	}
	for _, g := range groups {
		objects = append(append(objects, g), byGroup[g.Name]...)
	}
	return objects
}

// Write prints the manifests: YAML documents, or one JSON List. What only a live object has is left out.
func Write(out io.Writer, objects []runtime.Object, format string) error {
	var items []map[string]any
	for _, o := range objects {
		content, err := Bare(o)
		if err != nil {
			return err
		}
		items = append(items, content)
	}
	if format == JSON {
		encoder := json.NewEncoder(out)
		encoder.SetIndent("", "  ")
		return encoder.Encode(map[string]any{"apiVersion": "v1", "kind": "List", "items": items})
	}
	for i, item := range items {
		text, err := yaml.Marshal(item)
		if err != nil {
			return fmt.Errorf("writing a manifest: %w", err)
		}
		if i > 0 {
			text = append([]byte("---\n"), text...)
		}
		if _, err := out.Write(text); err != nil {
			return err
		}
	}
	return nil
}

// Bare is an object as people would write it: no status, no empty members.
func Bare(o runtime.Object) (map[string]any, error) {
	raw, err := json.Marshal(o)
	if err != nil {
		return nil, fmt.Errorf("writing a manifest: %w", err)
	}
	var content map[string]any
	if err := json.Unmarshal(raw, &content); err != nil {
		return nil, fmt.Errorf("writing a manifest: %w", err)
	}
	delete(content, "status")
	prune(content)
	return content, nil
}

func prune(m map[string]any) {
	for key, value := range m {
		switch v := value.(type) {
		case nil:
			delete(m, key)
		case map[string]any:
			if prune(v); len(v) == 0 {
				delete(m, key)
			}
		}
	}
}
