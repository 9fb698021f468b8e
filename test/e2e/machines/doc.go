// Package machines tests virtual machines on hosts with Debian's libvirt and QEMU. The guests are emulated. Tests whose
// names begin with TestLive move running guests; the others restart them.
package machines
