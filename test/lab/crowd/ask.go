package crowd

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// Service is what clients ask.
type Service struct {
	Address netip.AddrPort
	UDP     bool
	// Page says that it is a web page that tells who answers, and no server of [Serve].
	Page bool
}

// String is for people.
func (s Service) String() string {
	if s.UDP {
		return "udp " + s.Address.String()
	}
	return "tcp " + s.Address.String()
}

// Visit is what one client has seen of a service.
type Visit struct {
	Service Service
	Client  netip.AddrPort
	Begun   time.Time
	Took    time.Duration
	// Host has answered, unless there is an error.
	Host string
	Err  error
}

// askAgain is how soon a client that speaks UDP asks again.
const askAgain = 500 * time.Millisecond

// Ask has the n-th client ask a service once, and wait for so long at most.
func (c *Crowd) Ask(n int, s Service, wait time.Duration) Visit {
	v := Visit{Service: s, Begun: time.Now()}
	if s.UDP {
		v.Client, v.Host, v.Err = c.askUDP(n, s.Address, wait)
	} else {
		v.Client, v.Host, v.Err = c.askTCP(n, s, wait)
	}
	v.Took = time.Since(v.Begun)
	return v
}

func (c *Crowd) askTCP(n int, s Service, wait time.Duration) (netip.AddrPort, string, error) {
	conn, err := c.dial(unix.SOCK_STREAM, c.Client(n, s.Address.Addr()), s.Address, wait)
	if err != nil {
		return conn.client, "", fmt.Errorf("connecting: %w", err)
	}
	defer conn.Close()
	read := conn.greeted
	if s.Page {
		read = conn.page
	}
	host, err := read()
	return conn.client, host, err
}

// page asks for the page /, and reads it.
func (n *conn) page() (string, error) {
	if _, err := io.WriteString(n, "GET / HTTP/1.0\r\n\r\n"); err != nil {
		return "", fmt.Errorf("requesting a page: %w", err)
	}
	response, err := http.ReadResponse(bufio.NewReader(n), nil)
	if err != nil {
		return "", fmt.Errorf("reading a page: %w", err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(io.LimitReader(response.Body, 1<<10))
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New(response.Status)
	}
	return strings.TrimSpace(string(text)), err
}

// greeted reads who answers.
func (n *conn) greeted() (string, error) {
	line, err := bufio.NewReaderSize(n, 64).ReadString('\n')
	if err != nil {
		return "", fmt.Errorf("reading the server's name: %w", err)
	}
	return strings.TrimSpace(line), nil
}

func (c *Crowd) askUDP(n int, to netip.AddrPort, wait time.Duration) (netip.AddrPort, string, error) {
	conn, err := c.dial(unix.SOCK_DGRAM, c.Client(n, to.Addr()), to, wait)
	if err != nil {
		return conn.client, "", fmt.Errorf("connecting: %w", err)
	}
	defer conn.Close()
	host, err := conn.exchange(wait)
	return conn.client, host, err
}

// exchange repeats a datagram until one is answered, and returns who answered. It accepts the answer to any attempt: after
// one late answer, each read would otherwise find the answer to the attempt before, and none would ever match.
func (n *conn) exchange(wait time.Duration) (string, error) {
	buffer := make([]byte, 64)
	asked := map[string]bool{}

	for begun := time.Now(); time.Since(begun) < wait; {
		id := binary.BigEndian.AppendUint64(nil, rand.Uint64())
		asked[string(id)] = true
		if _, err := n.Write(id); err != nil && !errors.Is(err, unix.ECONNREFUSED) {
			return "", fmt.Errorf("sending the request: %w", err)
		}

		_ = n.SetReadDeadline(time.Now().Add(askAgain))
		if got, err := n.Read(buffer); err == nil && got > 8 && asked[string(buffer[:8])] {
			return string(buffer[8:got]), nil
		}
	}
	return "", errors.New("no datagram was answered")
}

// Stream is clients that come one after another.
type Stream struct {
	stop, done chan struct{}
	mu         sync.Mutex
	visits     []Visit
}

// From has the n-th client come first, and then the next ones.
func From(n int) func(come int) int { return func(come int) int { return n + come } }

// Come has so many clients a second ask the services in turn, until Stop; who says which client comes when so many have come.
func (c *Crowd) Come(who func(come int) int, perSecond int, wait time.Duration, services ...Service) *Stream {
	s := &Stream{stop: make(chan struct{}), done: make(chan struct{})}
	go func() {
		defer close(s.done)
		var under sync.WaitGroup
		defer under.Wait()
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for begun, come := time.Now(), 0; ; {
			select {
			case <-s.stop:
				return
			case <-tick.C:
			}
			for ; come < int(time.Since(begun).Seconds()*float64(perSecond)); come++ {
				client, service := who(come), services[come%len(services)]
				under.Go(func() {
					v := c.Ask(client, service, wait)
					s.mu.Lock()
					defer s.mu.Unlock()
					s.visits = append(s.visits, v)
				})
			}
		}
	}()
	return s
}

// Visits are those that have ended so far.
func (s *Stream) Visits() []Visit {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.visits[:len(s.visits):len(s.visits)]
}

// Stop lets nobody come any more, and waits for those who are there.
func (s *Stream) Stop() []Visit {
	close(s.stop)
	<-s.done
	return s.visits
}
