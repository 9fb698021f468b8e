package load

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/internal/manual"
	"github.com/quorate/quorate/pkg/manifest"
)

func isKustomization(path string) bool {
	return slices.Contains([]string{"kustomization.yaml", "kustomization.yml", "Kustomization"}, filepath.Base(path))
}

// readKustomization reports whether the input is a kustomization, and records its patches, which are not whole objects.
//
// The kustomization is not rendered: that would lose the line numbers, and may download its bases. If rendering would give other
// objects than the files have, a note says so.
func (f *finder) readKustomization(in *input) bool {
	if !isKustomization(in.Name) {
		return false
	}
	f.Skipped++
	directory := filepath.Dir(in.Name)
	documents, err := manifest.Decode(in.Content)
	if err != nil {
		f.Notes = append(f.Notes, fmt.Sprintf("%s was skipped: %v", in.Name, err))
		return true
	}
	changes := false
	for _, document := range documents {
		fields, _ := document.(map[string]any)
		for field, value := range fields {
			changes = f.readKustomizationField(directory, field, value) || changes
		}
	}
	if changes {
		f.Notes = append(f.Notes, fmt.Sprintf("%s was not applied, so the files are read as they are written, without its patches; "+
			manual.Commands("to use its result, pipe the output of `kubectl kustomize %s` to this command, with - as the file"), in.Name, directory))
	}
	return true
}

// readKustomizationField reports whether the field changes objects, or adds some that have not been read.
func (f *finder) readKustomizationField(directory, field string, value any) (changes bool) {
	switch field {
	case "apiVersion", "kind", "metadata", "configMapGenerator", "generatorOptions", "sortOptions":
		return false
	case "resources", "bases":
		return slices.ContainsFunc(pathsIn(value), func(path string) bool {
			_, read := f.seen[identityOf(filepath.Join(directory, path))]
			return !read
		})
	case "patches", "patchesStrategicMerge", "patchesJson6902":
		for _, path := range pathsIn(value) {
			f.patches[identityOf(filepath.Join(directory, path))] = true
		}
	}
	return true
}

// pathsIn returns the paths in a list whose items are paths or have a field "path".
func pathsIn(list any) (paths []string) {
	items, _ := list.([]any)
	for _, item := range items {
		if fields, ok := item.(map[string]any); ok {
			item = fields["path"]
		}
		if path, ok := item.(string); ok {
			paths = append(paths, path)
		}
	}
	return paths
}
