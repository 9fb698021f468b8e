// Package spare runs the sample three-plus-one on four simulated hosts: three at work and one that stands by. Some of them get a systemd,
// which the tests of other labs must not find.
package spare
