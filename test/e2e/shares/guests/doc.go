// Package guests tests the network cards of emulated guests, through which the share tests mount.
package guests
