package container

import (
	"path/filepath"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// socketMounts gives a cluster-aware container its socket. The directory is mounted, because a restarted agent creates a new socket in it.
func socketMounts(inst *resourcetype.Instance) []bind {
	socket := inst.SocketPath()
	if socket == "" {
		return nil
	}
	return []bind{{source: filepath.Dir(socket), target: filepath.Dir(socket), readOnly: true}}
}
