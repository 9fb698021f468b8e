//go:build !mutation

package core

// enforced is always true: only the mutation check (build tag mutation) switches rules off.
func enforced(rule) bool { return true }
