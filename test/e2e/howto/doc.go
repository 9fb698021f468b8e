// Package howto types the pages of docs/how-to on each form of installation that they claim.
package howto
