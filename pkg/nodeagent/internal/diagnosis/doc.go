// Package diagnosis finds the causes of faults that status could otherwise only guess at: why a peer cannot use the API server,
// certificates that are about to expire, a second agent with this node's identity, and full data disks.
package diagnosis
