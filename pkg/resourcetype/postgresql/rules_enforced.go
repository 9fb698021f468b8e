//go:build !mutation

package postgresql

// enforced is always true: only the mutation check (build tag mutation) switches rules off.
func enforced(designRule) bool { return true }
