// Package services tests systemd services that use a network name, and the management server sample, on hosts that boot systemd.
package services
