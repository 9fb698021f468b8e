// Package nfs tests NFS shares in the lab, with libnfs: edits, restarts of the agent and of the server, blackouts, moves and the
// guardian. `make test-shares` runs it.
package nfs
