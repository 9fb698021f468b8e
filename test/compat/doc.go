// Package compat checks this tree against the releases in releases.txt (docs/reference/compatibility.md). Formats whose
// codecs are not exported are checked by the TestFrozen tests of their package. `make test-compat` runs both.
package compat
