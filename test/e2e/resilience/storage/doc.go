// Package storage tests a cluster whose shared disks stop answering: for all hosts, as in an array's controller failover, and for
// one host alone.
package storage
