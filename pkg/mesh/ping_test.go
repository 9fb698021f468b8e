package mesh

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// servePipe runs a connection to a peer that answers until silent is set. The channel delivers the time of its end.
func servePipe(t *testing.T, o *peer, silent *atomic.Bool, pings *atomic.Int32) <-chan time.Time {
	t.Helper()
	key, err := newSecret(keyOne, "production")
	if err != nil {
		t.Fatal(err)
	}
	near, far := net.Pipe()
	go func() {
		c, _, err := respond(far, "production", 2, func(model.NodeID) bool { return true }, []secret{key})
		for err == nil {
			if _, _, err = c.read(); err == nil && !silent.Load() {
				pings.Add(1)
				err = c.write(kindAnswer, nil)
			}
		}
	}()
	c, err := initiate(near, "production", 1, 2, key)
	if err != nil {
		t.Fatal(err)
	}
	o.connected(c, netip.AddrPort{})
	o.noteHeartbeats()
	ended := make(chan time.Time, 1)
	go func() {
		_ = o.serve(context.Background(), c)
		ended <- time.Now()
	}()
	return ended
}

func TestPingsFollowHeartbeats(t *testing.T) {
	for heartbeatsGoOn, limit := range map[bool]time.Duration{true: 1600 * time.Millisecond, false: 100 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			var silent atomic.Bool
			var pings atomic.Int32
			o := newPeer(New(Config{Heard: func(model.NodeID, netip.Addr) bool { return heartbeatsGoOn || !silent.Load() }}), 2)
			ended := servePipe(t, o, &silent, &pings)
			time.Sleep(time.Minute)
			synctest.Wait()
			if n := pings.Load(); n < 60 || n > 62 || len(ended) > 0 {
				t.Errorf("%d pings in a minute; the connection has ended: %t", n, len(ended) > 0)
			}
			cut := time.Now()
			silent.Store(true)
			o.noteHeartbeats()
			if took := (<-ended).Sub(cut); took > limit {
				t.Errorf("heartbeats go on: %t; the silence was detected after %s", heartbeatsGoOn, took)
			}
		})
	}
}
