// Package migration types the commands of docs/how-to/migrate-from-pacemaker.md against a real Pacemaker cluster on stock
// hosts. It judges the result from the hosts' kernels and from clients, and asks neither product.
package migration
