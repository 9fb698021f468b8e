// Package mishaps runs PostgreSQL under a writing client on stock Debian hosts, through the mishaps of ordinary
// operation. After each mishap it checks that no acknowledged row is lost, that the cluster recovers without an
// operator command, and that PostgreSQL kept running if a single server would have kept it running.
//
// `make ci` runs a short selection. `make test-mishaps` runs every mishap and then a random sequence, whose seed
// is QUORATE_MISHAP_SEED. INSTALL selects the form of installation.
package mishaps
