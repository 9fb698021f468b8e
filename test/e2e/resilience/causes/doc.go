// Package causes checks on a lab that status names the real cause and cure of a fault: rejected credentials, a full etcd, a cloned host
// and a full data disk.
package causes
