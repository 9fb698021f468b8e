// Package wire is a minimal PostgreSQL client: a Unix socket, peer authentication and the simple query protocol. A full driver would
// add megabytes to the agent.
package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
)

// maxMessage bounds what a server can make the agent allocate.
const maxMessage = 1 << 20

// sessionSettings override whatever the server, the database or the role has configured. The session never waits for a standby, and its
// statements, which may contain passwords, are not recorded.
var sessionSettings = map[string]string{
	"user": "postgres", "application_name": "quorate-agent", "client_encoding": "UTF8",
	"search_path": "pg_catalog", "standard_conforming_strings": "on", "synchronous_commit": "local", "password_encryption": "scram-sha-256",
	"default_transaction_read_only": "off", "default_transaction_isolation": "read committed", "statement_timeout": "0", "lock_timeout": "2s",
	"log_statement": "none", "log_min_error_statement": "panic", "log_min_duration_statement": "-1", "log_min_duration_sample": "-1",
	"log_transaction_sample_rate": "0", "log_duration": "off", "pg_stat_statements.track_utility": "off",
}

// ServerError is an error that the server has reported.
type ServerError struct {
	// Code is the SQLSTATE.
	Code, Message string
}

func (e *ServerError) Error() string { return e.Message + " (SQLSTATE " + e.Code + ")" }

// Busy reports whether a running server has refused a connection for now: it starts, recovers or has no free connection.
func Busy(err error) bool {
	var refusal *ServerError
	return errors.As(err, &refusal) && (refusal.Code == "57P03" || refusal.Code == "53300")
}

// Full reports whether the server has no free connection.
func Full(err error) bool {
	var refusal *ServerError
	return errors.As(err, &refusal) && refusal.Code == "53300"
}

// Session is a superuser's connection that is opened on demand, and again after an error. It is not safe for concurrent use.
type Session struct {
	// Socket is the path of the server's socket.
	Socket string
	// Database defaults to postgres.
	Database string

	conn     net.Conn
	frontend *pgproto3.Frontend
}

// Close closes the connection, if there is one.
func (s *Session) Close() {
	if s.conn != nil {
		_ = s.conn.Close()
		s.conn = nil
	}
}

// Query runs statements and returns the rows of all of them as text. NULL is the empty string.
func (s *Session) Query(ctx context.Context, sql string) ([][]string, error) {
	if s.conn == nil {
		conn, err := (&net.Dialer{}).DialContext(ctx, "unix", s.Socket)
		if err != nil {
			return nil, err
		}
		s.conn, s.frontend = conn, pgproto3.NewFrontend(conn, conn)
		s.frontend.SetMaxBodyLen(maxMessage)
		settings := maps.Clone(sessionSettings)
		settings["database"] = cmp.Or(s.Database, "postgres")
		if _, err := s.exchange(ctx, &pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30, Parameters: settings}); err != nil {
			return nil, err
		}
	}
	return s.exchange(ctx, &pgproto3.Query{String: sql})
}

// Rows runs a query whose rows have this number of columns.
func (s *Session) Rows(ctx context.Context, columns int, sql string) ([][]string, error) {
	rows, err := s.Query(ctx, sql)
	for _, row := range rows {
		if len(row) != columns {
			return nil, fmt.Errorf("the server returned %d columns instead of %d", len(row), columns)
		}
	}
	return rows, err
}

// Row runs a query that returns one row with this number of columns.
func (s *Session) Row(ctx context.Context, columns int, sql string) ([]string, error) {
	rows, err := s.Query(ctx, sql)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 || len(rows[0]) != columns {
		return nil, fmt.Errorf("the server returned %d rows instead of one with %d columns", len(rows), columns)
	}
	return rows[0], nil
}

func (s *Session) exchange(ctx context.Context, request pgproto3.FrontendMessage) ([][]string, error) {
	conn := s.conn
	if conn == nil { // the context ended just after the login
		return nil, ctx.Err()
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	s.frontend.Send(request)
	rows, err := s.receive()
	if !stop() || err != nil {
		s.Close()
	}
	return rows, err
}

func (s *Session) receive() (rows [][]string, err error) {
	if err := s.frontend.Flush(); err != nil {
		return nil, err
	}
	for {
		message, err := s.frontend.Receive()
		if err != nil {
			return nil, err
		}
		switch m := message.(type) {
		case *pgproto3.DataRow:
			row := make([]string, len(m.Values))
			for i, value := range m.Values {
				row[i] = string(value)
			}
			rows = append(rows, row)
		case *pgproto3.ErrorResponse:
			return nil, &ServerError{Code: m.Code, Message: m.Message}
		case *pgproto3.ReadyForQuery:
			return rows, nil
		}
	}
}

// Literal quotes a string for SQL.
func Literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// Identifier quotes a name for SQL.
func Identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
