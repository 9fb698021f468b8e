package peerlink

import "github.com/quorate/quorate/pkg/model"

// ChannelConfig configures a Channel.
type ChannelConfig struct {
	// Needed reports whether this node must keep its connections for the channel, as a sender or as a receiver.
	// It is called after each change in the store and every few seconds, and must not block.
	Needed func() bool
	// OnMessage receives a message and may keep data. It runs on the goroutine that reads the sender's connection, and must not block.
	OnMessage func(from model.NodeID, key string, data []byte)
}

// Channel carries one component's messages between agents, encrypted and authenticated, on a best-effort basis.
type Channel struct {
	links *Links
	name  string
}

// Channel registers a channel. Call it before Run.
func (l *Links) Channel(name string, cfg ChannelConfig) *Channel {
	l.channels[name] = cfg
	return &Channel{links: l, name: name}
}

// Send queues a message without blocking. A queued message is replaced by the next one with the same key, and expires after two
// seconds. Agents that lack the channel get nothing. The caller must not change data afterwards.
func (c *Channel) Send(to model.NodeID, key string, data []byte) {
	if current := c.links.current.Load(); current != nil {
		current.SendData(to, c.name, key, data)
		return
	}
	c.links.pacer.Request() // the channel may have become needed
}

func (l *Links) channelNeeded() bool {
	for _, c := range l.channels {
		if c.Needed() {
			return true
		}
	}
	return false
}

func (l *Links) receiveData(from model.NodeID, channel, key string, data []byte) {
	if c, found := l.channels[channel]; found {
		c.OnMessage(from, key, data)
	}
}
