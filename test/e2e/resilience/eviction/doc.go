// Package eviction tests the deletion of Nodes whose agents keep running.
package eviction
