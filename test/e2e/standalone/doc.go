// Package standalone tests clusters that quorate init and quorate join form on hosts that have only the packages.
package standalone
