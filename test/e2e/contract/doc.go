// Package contract checks one table of rules against every resource type, with real agents and real software.
//
// rules_test.go has the rules, which know nothing about any type. fixtures_test.go describes each type: its spec, and shell
// scripts that use, delay, break and remove its software. See docs/development/testing.md.
package contract
