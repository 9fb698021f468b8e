// Package postgresql is the resource type PostgreSQL: a server on each possible owner, with synchronous streaming replication.
//
// These rules keep acknowledged writes safe:
//
//   - A server always starts as a standby, and waits for a standby that does not exist. Only Promote changes that.
//   - The agent writes the whole configuration, outside the data directory. ALTER SYSTEM is disabled.
//   - A standby can log in only with the password of the current promotion, and uses it only after it has compared its history with the
//     primary's. It therefore never confirms WAL of another history.
//   - Each standby streams through its own replication slot. A slot admits one connection, so a standby that reconnects cannot count twice.
//   - Promote compares the WAL of the in-sync instances (compare.go). A rewind or a new copy needs proof from that comparison (rejoin.go).
//   - Whatever a repair replaces is set aside first (keep.go), and stays until the result is verified (verify.go).
//   - A copy is built beside the data directory and renamed. A rewind is bracketed by durable marks.
//
// The packages below internal hold the pure decisions, and the client for the server's socket.
package postgresql
