//go:build !mutation

package journal

// enforced is always true: only the mutation check (build tag mutation) switches rules off.
func enforced(rule) bool { return true }
