// Package pacemaker implements the commands for migrating from Pacemaker and keepalived: import and ocf.
package pacemaker
