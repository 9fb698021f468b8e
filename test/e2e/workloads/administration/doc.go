// Package administration tests on the lab that servers can be validated before they form a cluster, and that groups
// and resources can be renamed.
package administration
