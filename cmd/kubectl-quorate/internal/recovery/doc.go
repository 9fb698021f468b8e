// Package recovery has the commands backup, restore and recover, which save a cluster's objects and rebuild them in an API server that
// has lost them, while the groups keep running.
package recovery
