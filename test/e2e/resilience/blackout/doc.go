// Package blackout tests the loss of all heartbeats under PostgreSQL (docs/design/blackout.md).
package blackout
