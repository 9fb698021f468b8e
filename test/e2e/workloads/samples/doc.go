// Package samples applies the print server and file server samples to the demo cluster and cuts the power under them. It also
// tests `kubectl quorate delete` on them.
package samples
