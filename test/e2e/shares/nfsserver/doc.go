// Package nfsserver tests the FileShare type against NFS-Ganesha, and its handling of existing data also against Samba, without a
// cluster, in network and mount namespaces of its own. `make test-shares` runs it.
package nfsserver
