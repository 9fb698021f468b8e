package machineguest

import (
	"net"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/test/lab/enter"
)

const (
	reportPort = 7777
	// A guest sends from firstSourcePort plus its id.
	firstSourcePort = 256
)

// Listener records the broadcasts of counter guests.
type Listener struct {
	conn    *net.UDPConn
	mu      sync.Mutex
	reports map[uint8][]Report
}

// Listen receives in the network namespace of a process, such as the first of the lab's client.
func Listen(pid int) (*Listener, error) {
	l := &Listener{reports: map[uint8][]Report{}}
	err := enter.InNetwork(pid, func() (err error) {
		l.conn, err = net.ListenUDP("udp4", &net.UDPAddr{Port: reportPort})
		return err
	})
	if err != nil {
		return nil, err
	}
	go l.receive()
	return l, nil
}

func (l *Listener) receive() {
	packet := make([]byte, 64)
	for {
		length, from, err := l.conn.ReadFromUDP(packet)
		if err != nil {
			return
		}
		id := uint8(from.Port - firstSourcePort)
		l.mu.Lock()
		for _, r := range ParseReports(string(packet[:length])) {
			r.At = time.Now()
			l.reports[id] = append(l.reports[id], r)
		}
		l.mu.Unlock()
	}
}

// Reports returns those of one guest, in the order of their arrival.
func (l *Listener) Reports(id uint8) []Report {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.reports[id])
}

// Close stops the listener.
func (l *Listener) Close() error { return l.conn.Close() }

// LongestSilence returns the longest time between two received reports, of which the second came after since. A running
// guest reports every 55 ms.
func LongestSilence(reports []Report, since time.Time) (longest time.Duration) {
	for i := 1; i < len(reports); i++ {
		if reports[i].At.After(since) {
			longest = max(longest, reports[i].At.Sub(reports[i-1].At))
		}
	}
	return longest
}
