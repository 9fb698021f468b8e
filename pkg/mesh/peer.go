package mesh

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorate/quorate/pkg/model"
)

// peer is the connection to one peer, the messages that wait for it, and those of the peer that wait for Receive.
type peer struct {
	mesh   *Mesh
	id     model.NodeID
	cancel context.CancelFunc
	// wake says that a message waits, redial that the peer has just been heard of.
	wake, redial chan struct{}
	// heard says that heartbeats arrive from the connection's address; unheard signals their end.
	heard   atomic.Bool
	unheard chan struct{}

	mu        sync.Mutex
	waiting   []waiting // the newest of each slot, in order
	queue     []channelMessage
	addresses []netip.AddrPort
	suspect   map[netip.AddrPort]time.Time
	current   *secured
	link      Link

	inbox inbox
}

func newPeer(m *Mesh, id model.NodeID) *peer {
	return &peer{
		mesh: m, id: id, wake: make(chan struct{}, 1), redial: make(chan struct{}, 1), suspect: map[netip.AddrPort]time.Time{},
		link: Link{Peer: id, Since: time.Now()}, inbox: inbox{wake: make(chan struct{}, 1)}, unheard: make(chan struct{}, 1),
	}
}

// waiting is a parcel that waits for the connection.
type waiting struct {
	*parcel
	since time.Time
}

func (o *peer) put(msg *parcel) {
	o.mu.Lock()
	o.waiting = append(slices.DeleteFunc(o.waiting, func(w waiting) bool { return w.slot() == msg.slot() }), waiting{msg, time.Now()})
	o.mu.Unlock()
	signal(o.wake)
}

// take returns the next message that waits and is not too old, nil when there is none.
func (o *peer) take() *parcel {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.waiting) > 0 {
		next := o.waiting[0]
		o.waiting = slices.Delete(o.waiting, 0, 1)
		if time.Since(next.since) <= staleAfter {
			return next.parcel
		}
	}
	return nil
}

func (o *peer) setAddresses(addresses []netip.AddrPort) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.addresses = append(o.addresses[:0:0], addresses...)
}

func (o *peer) connection() *secured {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.current
}

// run dials and serves until ctx ends.
func (o *peer) run(ctx context.Context) {
	pause := redialLeast
	for ctx.Err() == nil {
		c, address, err := o.dial(ctx)
		if err != nil {
			o.failed(err)
			o.wait(ctx, pause)
			pause = min(2*pause, redialMost)
			continue
		}
		begun := time.Now()
		o.connected(c, address)
		err = o.serve(ctx, c)
		_ = c.conn.Close()
		o.lost(ctx, err, address)
		if time.Since(begun) > redialMost {
			pause = redialLeast
			continue
		}
		// The other side has second thoughts, such as about a peer that it has just been told to forget.
		o.wait(ctx, pause)
		pause = min(2*pause, redialMost)
	}
}

func (o *peer) wait(ctx context.Context, pause time.Duration) {
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	case <-o.redial:
	}
}

func (o *peer) failed(err error) {
	o.mu.Lock()
	o.link.Trouble = err.Error()
	o.mu.Unlock()
	if !isEnd(err) {
		o.mesh.sayOnce(fmt.Sprintf("dial %d", o.id), "Failed to connect to another agent", err, "node", o.id)
	}
}

func (o *peer) connected(c *secured, address netip.AddrPort) {
	o.mu.Lock()
	o.current = c
	o.link = Link{Peer: o.id, Connected: true, Address: address, Key: c.key, Since: time.Now()}
	delete(o.suspect, address)
	o.mu.Unlock()
	o.mesh.WakeUp() // to check the new connection's key and heartbeats
	o.mesh.log.Info("Connected to another agent", "node", o.id, "address", address.String())
}

func (o *peer) lost(ctx context.Context, err error, address netip.AddrPort) {
	o.mu.Lock()
	o.current = nil
	o.heard.Store(false)
	o.link = Link{Peer: o.id, Address: address, Since: time.Now(), Trouble: err.Error()}
	o.mu.Unlock()
	o.suspects(address, err)
	if ctx.Err() == nil {
		o.mesh.log.Info("The connection to another agent was closed", "node", o.id, "address", address.String(), "reason", err.Error())
	}
}

// errSilent says that a peer does not answer.
var errSilent = errors.New("the peer is not responding")

// serve sends what waits until the connection fails; the error says why.
func (o *peer) serve(ctx context.Context, c *secured) error {
	group, ctx := errgroup.WithContext(ctx)
	stop := context.AfterFunc(ctx, func() { _ = c.conn.Close() })
	defer stop()
	if err := c.conn.SetDeadline(time.Now().Add(deadAfter)); err != nil {
		return fmt.Errorf("setting a deadline: %w", err)
	}
	if err := c.write(kindPing, nil); err != nil {
		return err
	}
	group.Go(func() error { return o.answers(c) })
	group.Go(func() error { return o.pings(ctx, c) })
	group.Go(func() error {
		for {
			if sent, err := o.sendNext(c); err != nil {
				return err
			} else if sent {
				continue
			}
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-o.wake:
			}
		}
	})
	return group.Wait()
}

// answers reads the other side's answers. Some must come at least after each ping.
func (o *peer) answers(c *secured) error {
	for {
		if err := c.conn.SetReadDeadline(time.Now().Add(o.pingInterval() + deadAfter)); err != nil {
			return fmt.Errorf("setting a deadline: %w", err)
		}
		k, features, err := c.read()
		switch {
		case isTimeout(err):
			return errSilent
		case err != nil:
			return err
		case k != kindAnswer:
			return fmt.Errorf("unexpected frame of kind %d, expected a reply", k)
		case len(features) > 0 && features[0]&featureChannels != 0:
			c.channels.Store(true)
			signal(o.wake)
		}
	}
}

// send sends one message. One that cannot be encoded is a fault of this node, not of the connection.
func (o *peer) send(c *secured, msg *parcel) error {
	packed, err := o.mesh.codec.encode(msg)
	if err != nil {
		o.mesh.sayOnce(fmt.Sprintf("encode %d", o.id), "Failed to encode a message for another agent", err, "node", o.id)
		return nil
	}
	return c.writeMessage(kindLast, packed)
}

// writeMessage sends a message in frames, the last of which has the given kind.
func (s *secured) writeMessage(last kind, packed []byte) error {
	for len(packed) > 0 {
		part := packed[:min(len(packed), maxData)]
		packed = packed[len(part):]
		k := kindPart
		if len(packed) == 0 {
			k = last
		}
		if err := s.extend(); err != nil {
			return err
		}
		if err := s.write(k, part); err != nil {
			return err
		}
	}
	return nil
}

// signal wakes whoever waits on the channel, or will.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
