package enter

import (
	"context"
	"fmt"
	"net"
)

// Dial connects from the host, as a program there does. The address must be a number, since names are for the resolver of this process; the
// connection belongs to the caller, so a frozen or dead host does not end it.
func (h Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	pid, err := h.PID()
	if err != nil {
		return nil, fmt.Errorf("host %s is down: %w", h.Name, err)
	}
	err = InNetwork(pid, func() (err error) {
		conn, err = (&net.Dialer{}).DialContext(ctx, network, address) // its socket is made on this thread
		return err
	})
	return conn, err
}
