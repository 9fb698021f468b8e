package ocf

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/test/e2e/replicated/history"
	"github.com/quorate/quorate/test/lab"
)

const (
	pace           = 50 * time.Millisecond
	requestTimeout = 5 * time.Second
)

// session is a connection from the lab's client host.
type session interface {
	// write stores a number, and returns the host that acknowledged it.
	write(ctx context.Context, id int64) (host string, err error)
	read(ctx context.Context) ([]int64, error)
	close()
}

func (s *scene) withSession(ctx context.Context, address string, use func(context.Context, session) error) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	conn, err := s.connect(ctx, s.Lab, address)
	if err != nil {
		return err
	}
	defer conn.close()
	return use(ctx, conn)
}

// writer stores numbers through the virtual IP until the test ends.
type writer struct {
	*scene
	// pause is held during each write.
	pause sync.Mutex

	mu     sync.Mutex
	writes []history.Write
	errs   []error
	term   uint64
	host   string
}

func startWriter(s *scene) *writer {
	w := &writer{scene: s}
	ctx := s.Context() // it ends before the cleanup
	var done sync.WaitGroup
	s.Cleanup(done.Wait)
	done.Go(func() {
		for ; ctx.Err() == nil; time.Sleep(pace) {
			w.pause.Lock()
			err := s.withSession(ctx, s.virtualIP, w.write)
			w.pause.Unlock()
			if err != nil {
				w.mu.Lock()
				w.errs = append(w.errs, err)
				w.mu.Unlock()
			}
		}
	})
	return w
}

func (w *writer) write(ctx context.Context, conn session) error {
	w.mu.Lock()
	id := int64(len(w.writes))
	w.writes = append(w.writes, history.Write{ID: id, Sent: time.Now()})
	w.mu.Unlock()
	host, err := conn.write(ctx, id)
	if err != nil {
		return err
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if host != w.host {
		w.host, w.term = host, w.term+1
	}
	w.writes[id].Acked, w.writes[id].Host, w.writes[id].Term = time.Now(), host, w.term
	return nil
}

// paused runs f while no write is sent.
func (w *writer) paused(f func()) {
	w.pause.Lock()
	defer w.pause.Unlock()
	f()
}

func (w *writer) history() []history.Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.writes)
}

func (w *writer) failures() []error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.errs)
}

// awaitWrites waits until the host has acknowledged five new writes.
func (w *writer) awaitWrites(host string) {
	w.Helper()
	from := len(w.history())
	w.Await(host+" acknowledges writes", func(context.Context) (bool, string, error) {
		errs := w.failures()
		acked := slices.DeleteFunc(w.history()[from:], func(write history.Write) bool { return write.Host != host })
		return len(acked) >= 5, fmt.Sprint(errs[max(0, len(errs)-1):]), nil
	})
}

// replicated checks that the primary has every write that was acknowledged so far, and waits until the hosts have them too.
func (s *scene) replicated(up ...string) {
	s.Helper()
	before := s.writer.history()
	check := func(address string) error {
		return s.withSession(s.Ctx, address, func(ctx context.Context, conn session) error {
			stored, err := conn.read(ctx)
			if err != nil {
				return err
			}
			return history.Check(before, slices.DeleteFunc(stored, func(id int64) bool { return id >= int64(len(before)) })).Err()
		})
	}
	s.Must(check(s.virtualIP))
	for _, host := range up {
		s.Await(host+" has all writes", func(context.Context) (bool, string, error) {
			return true, "", check(address(host))
		})
	}
}

// readOnly requires that a host's server answers, and refuses a write.
func (s *scene) readOnly(host string) {
	s.Helper()
	s.Must(s.withSession(s.Ctx, address(host), func(ctx context.Context, conn session) error {
		_, err := conn.write(ctx, -1)
		if err == nil || !strings.Contains(strings.ReplaceAll(err.Error(), "-", " "), "read only") {
			return errors.Join(fmt.Errorf("%s does not refuse a write as read-only", host), err)
		}
		return nil
	}))
}

type postgresSession struct{ *pgx.Conn }

func connectPostgres(ctx context.Context, l *lab.Lab, address string) (session, error) {
	config, err := pgx.ParseConfig("postgres://postgres@" + address + ":5432/postgres?sslmode=disable")
	if err != nil {
		return nil, err
	}
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return l.Dial(ctx, lab.Client, network, address)
	}
	conn, err := pgx.ConnectConfig(ctx, config)
	return postgresSession{conn}, err
}

func (p postgresSession) write(ctx context.Context, id int64) (host string, err error) {
	err = p.QueryRow(ctx, "INSERT INTO entries VALUES ($1) RETURNING current_setting('cluster_name')", id).Scan(&host)
	return host, err
}

func (p postgresSession) read(ctx context.Context) ([]int64, error) {
	rows, err := p.Query(ctx, "SELECT n FROM entries")
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[int64])
}

func (p postgresSession) close() { _ = p.Close(context.Background()) }

type redisSession struct {
	net.Conn
	in *bufio.Reader
}

func connectRedis(ctx context.Context, l *lab.Lab, address string) (session, error) {
	conn, err := l.Dial(ctx, lab.Client, "tcp", address+":6379")
	if err != nil {
		return nil, err
	}
	deadline, _ := ctx.Deadline()
	return redisSession{conn, bufio.NewReader(conn)}, conn.SetDeadline(deadline)
}

// do sends an inline command, and returns the values of its reply.
func (r redisSession) do(command string) ([]string, error) {
	if _, err := fmt.Fprintf(r, "%s\r\n", command); err != nil {
		return nil, err
	}
	var values []string
	for wanted := 1; len(values) < wanted; {
		line, err := r.in.ReadString('\n')
		if err != nil {
			return nil, err
		}
		switch line = strings.TrimSpace(line); line[0] {
		case '-':
			return nil, errors.New(line)
		case '*':
			wanted, _ = strconv.Atoi(line[1:])
		case '$': // the length of the next line
		default:
			values = append(values, line)
		}
	}
	return values, nil
}

func (r redisSession) write(_ context.Context, id int64) (string, error) {
	name, err := r.do("CONFIG GET replica-announce-ip")
	if err != nil {
		return "", err
	}
	_, err = r.do(fmt.Sprint("RPUSH entries ", id))
	return name[1], err
}

func (r redisSession) read(context.Context) (ids []int64, err error) {
	values, err := r.do("LRANGE entries 0 -1")
	for _, value := range values {
		id, parseErr := strconv.ParseInt(value, 10, 64)
		ids, err = append(ids, id), errors.Join(err, parseErr)
	}
	return ids, err
}

func (r redisSession) close() { _ = r.Close() }
