// Package restore tests on the lab that a restored snapshot of etcd neither stops a group nor starts it twice.
package restore
