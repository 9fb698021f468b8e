// Package checkpoints tests that host files follow their resource, on two hosts with a disk witness, and on three.
package checkpoints
