// Package proc starts and waits for the processes of other programs.
package proc
