// Package source holds the compatibility checks that read Go source: every format has a sample, and the exported API
// gains nothing that should be internal. They compile none of the code that they check.
package source
