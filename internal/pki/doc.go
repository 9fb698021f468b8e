// Package pki issues and renews the certificates of a standalone cluster.
//
// Kubernetes cannot revoke a certificate, but it reloads its list of client CAs. Each host is therefore a client CA of its own: its
// key never leaves it, and signs the certificates of its agent, its administrators and the control plane while that runs there.
// The API server trusts the keys in Members. Removing one revokes everything that the host ever signed, and a host can replace its
// expired certificates without the API server.
//
// The cluster's CA signs only the API server's own certificate. Its key is on the control plane's disk, which an evicted host may
// have a replica of, so it must never be trusted for clients.
package pki
