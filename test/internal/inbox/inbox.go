// Package inbox receives the webhooks of a lab's cluster on the lab's client host.
package inbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/internal/tick"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/lab/enter"
)

// Alert is one alert in Alertmanager's format.
type Alert struct {
	Status              string
	Labels, Annotations map[string]string
}

func (a Alert) String() string {
	return strings.Join([]string{a.Status, a.Labels["alertname"], a.Labels["object"], a.Annotations["description"]}, " ")
}

// Message is one request.
type Message struct {
	Received time.Time
	Alerts   []Alert
}

// Inbox records what is posted to URL. It counts the requests for URL/heartbeat, and never answers those for URL/hang.
type Inbox struct {
	// Host is the client host's address on the network lan.
	Host, URL  string
	Heartbeats atomic.Int64

	server   http.Server
	mu       sync.Mutex
	messages []Message
}

// Start listens until Close.
func Start(ctx context.Context, l *lab.Lab) (*Inbox, error) {
	route, routeErr := l.Exec(ctx, lab.Client, "ip", "route", "get", "10.77.2.11")
	pid, pidErr := l.PID(lab.Client)
	source := regexp.MustCompile(`src (\S+)`).FindStringSubmatch(route)
	if source == nil || pidErr != nil {
		return nil, fmt.Errorf("finding the client's address in %q: %w", route, errors.Join(routeErr, pidErr))
	}
	in := &Inbox{Host: source[1]}
	in.server.Handler = in
	return in, enter.InNetwork(pid, func() error {
		listener, err := net.Listen("tcp", in.Host+":0")
		if err == nil {
			in.URL = "http://" + listener.Addr().String()
			go in.server.Serve(listener)
		}
		return err
	})
}

// Close stops the server.
func (in *Inbox) Close() { in.server.Close() }

func (in *Inbox) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m := Message{Received: time.Now()}
	switch err := json.NewDecoder(r.Body).Decode(&m); {
	case r.URL.Path == "/heartbeat":
		in.Heartbeats.Add(1)
	case r.URL.Path == "/hang":
		<-r.Context().Done()
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	default:
		in.mu.Lock()
		defer in.mu.Unlock()
		in.messages = append(in.messages, m)
	}
}

// Since returns the messages that have arrived after a time.
func (in *Inbox) Since(t time.Time) []Message {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(in.messages), func(m Message) bool { return m.Received.Before(t) })
}

// Await returns the first alert after a time whose text matches a regular expression, and when it has arrived.
func (in *Inbox) Await(ctx context.Context, since time.Time, pattern string) (Alert, time.Time, error) {
	ctx, cancel := context.WithDeadline(ctx, since.Add(3*time.Minute))
	defer cancel()
	wanted := regexp.MustCompile(pattern)
	for {
		for _, m := range in.Since(since) {
			for _, a := range m.Alerts {
				if wanted.MatchString(a.String()) {
					return a, m.Received, nil
				}
			}
		}
		if tick.Sleep(ctx, 200*time.Millisecond) != nil {
			return Alert{}, time.Time{}, fmt.Errorf("no alert matches %q", pattern)
		}
	}
}
