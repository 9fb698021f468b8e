package libvirtd

import (
	"context"
	"errors"
	"net"
	"path/filepath"
	"testing"
)

func TestUnavailableDaemon(t *testing.T) {
	for name, serve := range map[string]func(net.Conn, context.CancelFunc){
		"absent":  nil,
		"hung":    func(_ net.Conn, timeOut context.CancelFunc) { timeOut() },
		"crashed": func(conn net.Conn, _ context.CancelFunc) { conn.Close() },
	} {
		socket := filepath.Join(t.TempDir(), "s")
		ctx, cancel := context.WithCancel(t.Context())
		if serve != nil {
			listener, err := net.Listen("unix", socket)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { listener.Close() })
			go func() {
				if conn, err := listener.Accept(); err == nil {
					defer conn.Close()
					conn.Read(make([]byte, 1024))
					serve(conn, cancel)
					<-ctx.Done()
				}
			}()
		}
		client := &Client{Sockets: []string{socket}}
		if _, err := client.State(ctx, "0f0e0d0c-0b0a-4908-8706-050403020100"); !errors.Is(err, ErrUnavailable) {
			t.Errorf("%s: got %v", name, err)
		}
		cancel()
	}
}
