package daemon

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"time"
)

type dialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// publish forwards the keeper's next listener to an API server. The same loopback address works in the daemon's network
// namespace, so one kubeconfig serves inside and outside of the lab.
func (d *Daemon) publish(dial dialFunc, target string) error {
	file := os.NewFile(uintptr(ListenerFD+len(d.outside)), "listener")
	defer file.Close()
	outside, err := net.FileListener(file)
	if err != nil {
		return fmt.Errorf("forward to the API server at %s: %w", target, err)
	}
	inside, err := net.Listen("tcp", outside.Addr().String())
	if err != nil {
		return fmt.Errorf("forward to the API server at %s: %w", target, err)
	}
	d.outside = append(d.outside, "https://"+outside.Addr().String())
	go forward(outside, dial, target)
	go forward(inside, dial, target)
	return nil
}

// forward carries connections from outside of the lab to the API server.
func forward(outside net.Listener, dial dialFunc, target string) {
	for {
		conn, err := outside.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
			defer cancel()
			inside, err := dial(ctx, "tcp", target)
			if err != nil {
				return
			}
			defer inside.Close()
			go func() {
				_, _ = io.Copy(inside, conn)
				closeWrite(inside)
			}()
			_, _ = io.Copy(conn, inside)
		}()
	}
}

func closeWrite(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
}
