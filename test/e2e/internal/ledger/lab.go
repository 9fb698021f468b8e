package ledger

import (
	"context"
	"net"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"github.com/quorate/quorate/test/internal/e2etest"
	"github.com/quorate/quorate/test/lab"
)

// Schema creates the role and the table that a Writer uses.
const Schema = "CREATE ROLE app LOGIN PASSWORD 'test'; CREATE TABLE entries (n bigint NOT NULL); GRANT SELECT, INSERT ON entries TO app"

// Programs returns the directory of the newest PostgreSQL server on this machine, which the lab's hosts share.
func Programs(c *e2etest.Test) string {
	c.Helper()
	servers, _ := filepath.Glob("/usr/lib/postgresql/[1-9][0-9]/bin/postgres") // the pattern is valid
	if len(servers) == 0 {
		c.Fatal("PostgreSQL is not installed: run `make setup`")
	}
	return filepath.Dir(servers[len(servers)-1])
}

// Connect returns the settings of a client on the lab's client host, for a server that has the Schema.
func Connect(c *e2etest.Test, address string) *pgx.ConnConfig {
	c.Helper()
	config, err := pgx.ParseConfig("postgres://app:test@" + address + ":5432/postgres?sslmode=disable")
	c.Must(err)
	config.ConnectTimeout = e2etest.Allowance // a Writer gives up sooner, because it tries again
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		return c.Dial(ctx, lab.Client, network, address)
	}
	return config
}
