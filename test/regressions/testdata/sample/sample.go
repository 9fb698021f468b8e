// Package sample is what the tests of the checker patch.
package sample

const behaviour = "correct"
