package ocf

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/internal/crm"
	"github.com/quorate/quorate/internal/fileformat"
	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/pkg/resourcetype"
)

const (
	messageFormat = 1
	// exchangeTimeout is how long a peer may take to answer before a transition goes on without it.
	exchangeTimeout = 3 * time.Second
	// exchangeInterval is how often an unchanged state is sent again.
	exchangeInterval = 5 * time.Second
	// pushInterval is how soon peers see what a running action writes.
	pushInterval = 500 * time.Millisecond
)

// message is a request or a reply between instances. Each carries the sender's whole state. A notify action therefore sees every
// attribute that its sender has seen, and the sender's next action sees every attribute that the notify action has written.
type message struct {
	State        crm.State     `json:"state"`
	Notification *notification `json:"notification,omitempty"`
}

// contact is the last exchange with a peer. state is nil if it failed.
type contact struct {
	at    time.Time
	state *crm.State
}

// Serve implements resourcetype.Promotable: it merges a peer's state, and runs the notify action that the peer asks for.
func (t *Type) Serve(ctx context.Context, inst *resourcetype.Instance, goal resourcetype.Goal, from string, request []byte) ([]byte, error) {
	var m message
	if err := fileformat.Unmarshal(request, messageFormat, &m); err != nil {
		return nil, fmt.Errorf("reading the request of %s: %w", from, err)
	}
	mem := t.memory(inst)
	mem.serving.RLock()
	defer mem.serving.RUnlock()
	if mem.retired.Load() {
		return nil, errors.New("the instance has been stopped")
	}
	i, err := t.local(ctx, inst, goal)
	if err != nil {
		return nil, err
	}
	before := i.state
	if i.state, err = i.merge(ctx, &m.State); err != nil {
		return nil, err
	}
	if m.Notification != nil {
		if !i.self().Role.Active() || goal.Frozen {
			return nil, errors.New("the instance is stopped or in maintenance")
		}
		i.mem.interruptLateNotification()
		if err := i.notifySelf(ctx, m.Notification); err != nil {
			return nil, err
		}
	}
	if !i.state.Equal(before) {
		goal.Wake()
	}
	return fileformat.Marshal(messageFormat, message{State: *i.state})
}

// merge adds a peer's state to the stored one, and returns the result.
func (i *local) merge(ctx context.Context, other *crm.State) (*crm.State, error) {
	return i.update(ctx, func(s *crm.State) { s.Merge(i.clone.Self, other) })
}

// update changes the stored state, also its durable part, and returns the result.
func (i *local) update(ctx context.Context, change func(*crm.State)) (*crm.State, error) {
	state, err := i.store().Update(ctx, i.clone, func(s *crm.State) error {
		change(s)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := i.store().Persist(ctx, i.clone); err != nil {
		i.inst.Log.Error(err, "Failed to save an OCF agent's permanent attributes; after a reboot this node gets them from its peers")
	}
	return state, nil
}

// send exchanges states with a peer, and has it run a notify action unless n is nil. Several goroutines may call it.
func (i *local) send(ctx context.Context, node string, n *notification) error {
	state, err := i.store().State(i.clone)
	if err != nil {
		return err
	}
	request, err := fileformat.Marshal(messageFormat, message{State: *state, Notification: n})
	if err != nil {
		return err
	}
	raw, err := i.goal.Call(ctx, node, request)
	var reply message
	if err == nil {
		err = fileformat.Unmarshal(raw, messageFormat, &reply)
	}
	if err == nil {
		_, err = i.merge(ctx, &reply.State)
	}
	last := contact{at: time.Now()}
	if err == nil {
		last.state = &reply.State
	}
	i.mem.mu.Lock()
	defer i.mem.mu.Unlock()
	i.mem.contacts[node] = last
	return err
}

func (i *local) ping(ctx context.Context, node string) error {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	return i.send(ctx, node, nil)
}

func (m *memory) contact(node string) contact {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.contacts[node]
}

// peers are the other nodes in the view.
func (i *local) peers() []string {
	return i.clone.Names(func(name string) bool { return name != i.clone.Self && i.clone.Online(name) })
}

// each calls f for all nodes at once, and returns those for which it failed.
func each(nodes []string, f func(node string) error) (failed []string) {
	var wg sync.WaitGroup
	errs := make([]error, len(nodes))
	for n, node := range nodes {
		wg.Go(func() { errs[n] = f(node) })
	}
	wg.Wait()
	for n, node := range nodes {
		if errs[n] != nil {
			failed = append(failed, node)
		}
	}
	return failed
}

// exchange exchanges states with all peers, and returns those that answered.
func (i *local) exchange(ctx context.Context) []string {
	defer i.reread()
	return without(i.peers(), each(i.peers(), func(node string) error { return i.ping(ctx, node) })...)
}

// push exchanges states with the peers that may lack a write. Several goroutines may call it.
func (i *local) push(ctx context.Context) {
	state, err := i.store().State(i.clone)
	if err != nil {
		return
	}
	each(i.peers(), func(node string) error {
		if last := i.mem.contact(node); last.state != nil && last.state.Equal(state) && time.Since(last.at) < exchangeInterval {
			return nil
		}
		return i.ping(ctx, node)
	})
}

// keepPushing sends what long actions write, until stop is called. stop sends the rest.
func (i *local) keepPushing(ctx context.Context) (stop func()) {
	background, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() {
		for tick.Sleep(background, pushInterval) == nil {
			i.push(background)
		}
	})
	return func() {
		cancel()
		wg.Wait()
		i.push(ctx)
		i.reread()
	}
}

func without(nodes []string, unwanted ...string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return slices.Contains(unwanted, node) })
}
