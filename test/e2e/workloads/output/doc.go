// Package output tests on the lab that failures and kubectl quorate logs show what a workload has printed.
package output
