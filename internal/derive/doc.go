// Package derive computes the statuses of a cluster's objects from their specs and from what the agents report. The
// controllers, what-if, the console and the agents all use it, so the same objects have the same statuses everywhere.
//
// Package status has the rules for each kind, and this package collects their inputs. Overlay first adds what a host
// knows beyond its objects. Nothing here does I/O, reads a clock or changes its arguments.
package derive
