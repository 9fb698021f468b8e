// Package failover tests the file server with real clients that write through power cuts, agent restarts and planned moves: smbclient and
// libnfs on the lab's client host, and the kernel's NFS and CIFS mounts in the emulated guest. `make test-shares` runs it.
package failover
