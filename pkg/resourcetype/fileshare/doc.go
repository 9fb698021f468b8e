// Package fileshare is the resource type FileShare. The shares of one group and protocol are members of one server, which the
// first starts and the last stops. Membership is kept in a locked file in the run directory, so the agent, its successor, monitor
// processes and the guardian all see the same server. The packages below internal/ configure Samba and NFS-Ganesha.
package fileshare
