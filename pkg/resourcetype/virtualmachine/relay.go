package virtualmachine

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/resourcetype"
)

// relayBuffer is large enough that system calls do not limit the copy.
const relayBuffer = 256 << 10

// socketOf is the Unix socket of a guest's migration. libvirt's AppArmor profile lets QEMU create a file with this
// suffix below the run directory. With the longest name, the path has the 107 bytes that a socket allows at most.
func (t *Type) socketOf(r *record) string {
	sum := sha256.Sum256([]byte(r.UUID))
	directory := fmt.Sprintf("quorate-%x", sum[:4])
	return filepath.Join(t.runDirectory, directory, "vm.tunnelmigrate.dest."+r.Name)
}

func (t *Type) createSocketDirectory(r *record) (socket string, err error) {
	t.removeSocket(r)
	socket = t.socketOf(r)
	return socket, os.Mkdir(filepath.Dir(socket), 0o700)
}

func (t *Type) removeSocket(r *record) {
	_ = os.RemoveAll(filepath.Dir(t.socketOf(r))) // the next migration reports what is left
}

// relay connects QEMU with the other host until both directions have ended. The second direction carries the
// receiver's confirmation. A failure closes both connections, so that neither QEMU waits for ever.
func relay(qemu net.Conn, peer resourcetype.Stream) {
	local, isUnix := qemu.(*net.UnixConn)
	defer qemu.Close()
	if !isUnix {
		return
	}
	forward := func(to, from resourcetype.Stream) {
		// The wrappers hide ReadFrom and WriteTo, which would ignore the buffer.
		_, err := io.CopyBuffer(struct{ io.Writer }{to}, struct{ io.Reader }{from}, make([]byte, relayBuffer))
		if err == nil {
			_ = to.CloseWrite() // the other side may have closed already
			return
		}
		_ = peer.Close()
		qemu.Close()
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		forward(peer, local)
	}()
	forward(local, peer)
	<-done
}
