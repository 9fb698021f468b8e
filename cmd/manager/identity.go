package main

import (
	"os"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/uuid"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/quorate/quorate/controllers/leadership"
)

// identityVariable carries the identity of a manager over its restart in place, with the process that it belongs to.
const identityVariable = "QUORATE_MANAGER_IDENTITY"

// identityOf is this process's identity in the election. A manager that restarts in place after an outage of the API
// server keeps it, and so does not wait for its own Lease to expire.
func identityOf(host string) string {
	if before, restarted := inheritedIdentity(); restarted {
		return before
	}

	unique := string(uuid.NewUUID())
	if boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id"); err == nil {
		unique = strings.TrimSpace(string(boot)) + "." + unique
	}
	identity := leadership.Identity(host, unique)
	if err := os.Setenv(identityVariable, strconv.Itoa(os.Getpid())+":"+identity); err != nil {
		ctrl.Log.WithName("manager").Error(err, "Failed to save the leader election identity; a restart will use a new one")
	}
	return identity
}

func inheritedIdentity() (identity string, found bool) {
	return strings.CutPrefix(os.Getenv(identityVariable), strconv.Itoa(os.Getpid())+":")
}

var hostAndBoot = regexp.MustCompile(`^(.+)_([^_.]+)\.[^_.]+$`)

// fromEarlierBoot reports whether the holder of the Lease ran on this manager's host before its last boot, and is
// therefore dead. No view shows the loss of the only running host, and a slow API server stretches a Lease to over 30 s.
func fromEarlierBoot(holder, own string) bool {
	theirs := hostAndBoot.FindStringSubmatch(holder)
	ours := hostAndBoot.FindStringSubmatch(own)
	return theirs != nil && ours != nil && theirs[1] == ours[1] && theirs[2] != ours[2]
}
