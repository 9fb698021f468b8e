// Package releasetest tests the make targets and workflows that release Quorate (docs/development/releasing.md).
package releasetest
