// Package poll paces the agent's loops: it repeats a check after a change, or until a condition holds.
package poll
