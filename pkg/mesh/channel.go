package mesh

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/model"
)

// featureChannels is a bit in the first byte of the answer to a connection's first ping: the accepting agent reads kindChannel.
// Agents without channels send an empty answer, and ignore the data of the answers that they get.
const featureChannels = 1

// channelMessage is an opaque message of a component other than the journal and the load balancers.
type channelMessage struct {
	channel, key string
	data         []byte
	queued       time.Time
}

// SendData queues data for a peer's ReceiveData without blocking. A queued message is replaced by the next one with the same
// channel and key, and expires after two seconds. Peers that do not support channels get nothing. The caller must not change data
// afterwards.
func (m *Mesh) SendData(to model.NodeID, channel, key string, data []byte) {
	m.mu.Lock()
	o := m.peers[to]
	m.mu.Unlock()
	if o == nil {
		return
	}
	now := time.Now()
	o.mu.Lock()
	o.queue = slices.DeleteFunc(o.queue, func(old channelMessage) bool {
		return old.channel == channel && old.key == key || now.Sub(old.queued) > staleAfter
	})
	o.queue = append(o.queue, channelMessage{channel: channel, key: key, data: data, queued: now})
	o.mu.Unlock()
	signal(o.wake)
}

// takeData returns the oldest queued message that has not expired.
func (o *peer) takeData() (channelMessage, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.queue) > 0 {
		next := o.queue[0]
		o.queue = slices.Delete(o.queue, 0, 1)
		if time.Since(next.queued) <= staleAfter {
			return next, true
		}
	}
	return channelMessage{}, false
}

// sendNext sends one queued message, and reports whether there was one. The journal and the load balancers go first.
func (o *peer) sendNext(c *secured) (bool, error) {
	if msg := o.take(); msg != nil {
		return true, o.send(c, msg)
	}
	if !c.channels.Load() {
		return false, nil
	}
	msg, found := o.takeData()
	if !found {
		return false, nil
	}
	encoded := msg.encode()
	if len(encoded) > maxPacked {
		err := fmt.Errorf("the message has %d bytes, more than %d", len(encoded), maxPacked)
		o.mesh.sayOnce("encode "+msg.channel, "Failed to encode a message for another agent", err, "channel", msg.channel)
		return true, nil
	}
	return true, c.writeMessage(kindChannel, encoded)
}

// receiveData delivers a channel message. It bypasses the inbox, so that a burst cannot displace the journal's messages.
func (m *Mesh) receiveData(from model.NodeID, encoded []byte) {
	msg, err := decodeChannelMessage(encoded)
	if err != nil {
		m.count(reasonUnread)
		m.sayOnce(fmt.Sprintf("decode %d", from), "Failed to decode a message from another agent", err, "node", from)
		return
	}
	if m.cfg.ReceiveData != nil {
		m.cfg.ReceiveData(from, msg.channel, msg.key, slices.Clone(msg.data))
	}
}

// encode writes the channel and the key, each after its length as a varint, and then the data.
func (c *channelMessage) encode() []byte {
	var b []byte
	for _, text := range []string{c.channel, c.key} {
		b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
	}
	return append(b, c.data...)
}

func decodeChannelMessage(b []byte) (channelMessage, error) {
	var msg channelMessage
	for _, text := range []*string{&msg.channel, &msg.key} {
		size, n := binary.Uvarint(b)
		if n <= 0 || size > uint64(len(b)-n) {
			return channelMessage{}, errors.New("the header of a channel message is truncated")
		}
		*text, b = string(b[n:n+int(size)]), b[n+int(size):]
	}
	msg.data = b
	return msg, nil
}
