//go:build !mutation

package protocol

// enforced is always true: only the mutation check (build tag mutation) switches rules off.
func enforced(rule) bool { return true }
