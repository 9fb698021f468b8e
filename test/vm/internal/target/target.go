// Package target selects the storage target that serves a guest's test disks.
package target

import "os"

// Variable selects the kernel's NVMe target if its value is "nvme". That needs the guest of make vm-backports.
const Variable = "QUORATE_GUEST_TARGET"

// NVMe reports whether disks are NVMe namespaces.
func NVMe() bool { return os.Getenv(Variable) == "nvme" }

// Persists reports whether the target claims to keep reservations through a power loss. Otherwise they prove nothing.
func Persists() bool { return !NVMe() }
