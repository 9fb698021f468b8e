// Package quickstart tests the Makefile and the scripts behind the README's commands, also on machines that cannot run a lab.
package quickstart
