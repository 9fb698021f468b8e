package sharedwriters

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/reservation"
)

// Channel is the mesh channel of Peers. Another message format needs another name.
const Channel = "writers"

const (
	// askTimeout is how long the mesh keeps an unsent message.
	askTimeout = 2 * time.Second
	// viewPoll is how often Ask checks whether the node that it waits for has left the view.
	viewPoll = 50 * time.Millisecond
)

// message is a question, or with Answer its reply.
type message struct {
	// ID keeps a reply to an earlier question from counting (O52).
	ID     string          `json:"id"`
	Key    reservation.Key `json:"key"`
	Answer Answer          `json:"answer,omitempty"`
}

// Peers is the Cluster of a real agent.
type Peers struct {
	// View returns the names of the nodes in the view.
	View func() map[model.NodeID]string
	// Send queues a message, which may be lost.
	Send func(to model.NodeID, id string, data []byte)
	// Local answers for a key of this node. It returns "" while that is unknown.
	Local func(reservation.Key) Answer

	mu      sync.Mutex
	waiting map[string]chan<- message
}

// Members implements Cluster.
func (p *Peers) Members() map[model.NodeID]string { return p.View() }

// Ask implements Cluster. It returns early when there is a key to preempt.
func (p *Peers) Ask(ctx context.Context, keys []reservation.Key) map[reservation.Key]Answer {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	replies := make(chan message, len(keys))
	for _, k := range keys {
		id := p.expect(replies)
		defer p.take(id)
		p.send(k.Node(), message{ID: id, Key: k})
	}
	answers := map[reservation.Key]Answer{}
	for len(answers) < len(keys) {
		select {
		case reply := <-replies:
			answers[reply.Key] = reply.Answer
			if reply.Answer == Retired {
				return answers
			}
		case <-time.After(viewPoll):
			members := p.View()
			if slices.ContainsFunc(keys, func(k reservation.Key) bool { return members[k.Node()] == "" }) {
				return answers
			}
		case <-ctx.Done():
			return answers
		}
	}
	return answers
}

// Receive takes a message from another node. It never blocks.
func (p *Peers) Receive(from model.NodeID, _ string, data []byte) {
	var m message
	switch {
	case json.Unmarshal(data, &m) != nil:
	case m.Answer == "":
		go p.reply(from, m)
	case m.Key.Node() == from:
		if replies := p.take(m.ID); replies != nil {
			replies <- m // it has room for one reply to each question
		}
	}
}

func (p *Peers) reply(to model.NodeID, m message) {
	if m.Answer = p.Local(m.Key); m.Answer != "" {
		p.send(to, m)
	}
}

func (p *Peers) send(to model.NodeID, m message) {
	if data, err := json.Marshal(m); err == nil {
		p.Send(to, m.ID, data)
	}
}

// expect returns the id of a new question.
func (p *Peers) expect(replies chan<- message) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.waiting == nil {
		p.waiting = map[string]chan<- message{}
	}
	id := rand.Text()
	p.waiting[id] = replies
	return id
}

// take ends a question, and returns where its reply goes; nil if it had ended already.
func (p *Peers) take(id string) chan<- message {
	p.mu.Lock()
	defer p.mu.Unlock()
	replies := p.waiting[id]
	delete(p.waiting, id)
	return replies
}
