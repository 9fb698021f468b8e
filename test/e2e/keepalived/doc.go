// Package keepalived imports a keepalived configuration with the CLI, and runs the result on three simulated hosts.
package keepalived
