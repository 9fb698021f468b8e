package probing

import (
	"context"
	"errors"
	"io"
	"net"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/quorate/quorate/api/v1alpha1"
)

func TestKillAfterTimeoutIsNotAnExit(t *testing.T) {
	ctx, timeOut := context.WithCancel(t.Context())
	defer timeOut()
	refused := errors.New("connection refused")
	killed := func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}
	probe := func(context.Context, *v1alpha1.Probe) error {
		timeOut()
		return refused
	}
	ended, err, last := Await(ctx, &v1alpha1.Probe{}, 0, killed, probe)
	if ended || !errors.Is(err, context.Canceled) || !errors.Is(last, refused) {
		t.Errorf("Await() = %t, %v, %v; want the cancellation and the probe's error", ended, err, last)
	}
}

func TestAwaitReply(t *testing.T) {
	for name, serve := range map[string]func(net.Conn){
		"frozen":              nil,
		"greets":              func(c net.Conn) { _, _ = c.Write([]byte("hello")); <-t.Context().Done() },
		"waits for a request": func(c net.Conn) { _, _ = io.Copy(io.Discard, c) },
	} {
		listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = listener.Close() })
		probe := &v1alpha1.Probe{TCP: &v1alpha1.TCPProbe{Port: int32(listener.Addr().(*net.TCPAddr).Port), AwaitReply: true}}
		if serve == nil {
			probe.Timeout = &metav1.Duration{Duration: 200 * time.Millisecond}
		} else {
			go func() {
				if conn, err := listener.Accept(); err == nil {
					serve(conn)
					_ = conn.Close()
				}
			}()
		}
		if err := Run(t.Context(), probe, Host, nil); (err == nil) != (serve != nil) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
