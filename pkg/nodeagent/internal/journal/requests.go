package journal

import (
	"context"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/autonomy"
)

// holdTimeout is how long what keeps the view from deciding may last before who asks is told: a view that has just lost a host is not
// quorate for a moment.
const holdTimeout = 2 * time.Second

// requestQueue holds the local operator's requests until the coordinator has answered.
type requestQueue struct {
	mu sync.Mutex
	// asked and gone are new since the last step.
	asked   []autonomy.Ask
	gone    []string
	waiting map[string]*waiter
	// held is what keeps the view from deciding, in words, and since when; the loop's alone are hold and since.
	held  string
	hold  autonomy.Hold
	since time.Duration
	// due are the answers that are told when all that the machine has to save is on disk.
	due []autonomy.Reply
}

// waiter is a command that waits. Its channel takes one answer.
type waiter struct {
	reply chan autonomy.Reply
	hold  chan autonomy.Hold
}

// Answer is the coordinator's reply to a request, or the reason why there is none.
type Answer struct {
	autonomy.Reply
	// Hold and Held say why nothing is decided; both are empty with a reply.
	Hold autonomy.Hold
	Held string
}

// Ask sends an operator's request to the coordinator, and waits for the answer until ctx ends.
func (j *Journal) Ask(ctx context.Context, a autonomy.Ask) Answer {
	return j.await(ctx, a.ID, j.enqueue(a))
}

func (j *Journal) enqueue(a autonomy.Ask) *waiter {
	w := &waiter{reply: make(chan autonomy.Reply, 1), hold: make(chan autonomy.Hold, 1)}
	d := &j.requests
	d.mu.Lock()
	if d.waiting == nil {
		d.waiting = map[string]*waiter{}
	}
	d.asked, d.waiting[a.ID] = append(d.asked, a), w
	d.mu.Unlock()
	j.WakeUp()
	return w
}

func (j *Journal) await(ctx context.Context, id string, w *waiter) Answer {
	d := &j.requests
	out := Answer{Hold: autonomy.HoldSession}
	select {
	case out.Reply = <-w.reply:
		out.Hold = ""
	case out.Hold = <-w.hold:
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if out.Hold != "" {
		out.Held = d.held
		d.gone = append(d.gone, id)
	}
	delete(d.waiting, id)
	return out
}

// submitRequests hands the machine what is asked, and tells who waits what keeps the view from deciding.
func (j *Journal) submitRequests() {
	d, now := &j.requests, j.cfg.Clock.Now()
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, a := range d.asked {
		j.loop.machine.Ask(now, a)
	}
	for _, id := range d.gone {
		j.loop.machine.Withdraw(id)
	}
	d.asked, d.gone = nil, nil
	if len(d.waiting) == 0 {
		return
	}
	hold, text := j.loop.machine.Holds(now)
	if hold != d.hold {
		d.hold, d.since = hold, now
	}
	d.held = text
	final := hold == autonomy.HoldReached || hold != "" && hold != autonomy.HoldSession && now-d.since >= holdTimeout
	for _, w := range d.waiting {
		if final && len(w.hold) == 0 {
			w.hold <- hold
		}
	}
}

// answered tells who waits, when all that was saved is on disk and in force.
func (j *Journal) answered() {
	d := &j.requests
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, r := range d.due {
		if w := d.waiting[r.ID]; w != nil && len(w.reply) == 0 {
			w.reply <- r
		}
	}
	d.due = nil
}

// noteAnswers keeps the answers, and logs what this node has answered as the coordinator.
func (j *Journal) noteAnswers(out *autonomy.Out) {
	j.requests.due = append(j.requests.due, out.Replies...)
	for i := range out.Answered {
		a, r := &out.Answered[i].Ask, &out.Answered[i].Reply
		log := j.cfg.Log.WithValues("verb", a.Verb, "namespace", a.Namespace, "name", a.Name, "by", a.By.String(), "id", a.ID)
		switch {
		case r.Refused != "":
			log.Info("Refused an operator's request from a host", "reason", r.Refused)
		case r.Entry != nil:
			log.Info("Recorded an operator's request from a host", "entry", r.Entry.ID.String(), "changes", r.Entry.Request.Changes)
		}
	}
}

// waits says that a command waits for an answer.
func (j *Journal) waits() bool {
	j.requests.mu.Lock()
	defer j.requests.mu.Unlock()
	return len(j.requests.waiting) > 0
}
