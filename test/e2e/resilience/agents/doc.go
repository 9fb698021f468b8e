// Package agents tests fence agents and OCF agents in the lab: fencing levels with several devices, and parameters from Secrets.
package agents
