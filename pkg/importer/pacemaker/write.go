package pacemaker

import (
	"io"

	"github.com/quorate/quorate/internal/importer/output"
)

// Formats of manifests.
const (
	YAML = output.YAML
	JSON = output.JSON
)

// Formats are all formats.
var Formats = []string{YAML, JSON}

// Write prints the manifests: YAML documents, or one JSON List. What only a live object has is left out.
func (r *Result) Write(out io.Writer, format string) error {
	return output.Write(out, r.Objects(), format)
}
