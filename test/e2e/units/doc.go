// Package units tests Debian's unmodified nginx and PostgreSQL units as GenericService resources, on stock hosts. The steps are
// what administrators, package scripts and configuration management do to any server.
package units
