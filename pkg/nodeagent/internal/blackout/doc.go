// Package blackout keeps the node's groups frozen while membership waits for quorum to return, and reports the outcome
// (docs/design/blackout.md).
package blackout
