// Package recover tests on the lab that a cluster survives the loss of etcd's data without an outage.
package recover
