// Package nfsserver tests the FileShare type against NFS-Ganesha and libnfs without a cluster, in network and mount namespaces of
// its own. `make test-shares` runs it.
package nfsserver
