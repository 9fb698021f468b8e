// Package controlplane tests on the lab that a failover does not wait for the managers, and that a blocked mesh is reported and
// does not stop them.
package controlplane
