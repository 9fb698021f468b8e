// Package withoutapi tests on the lab that LoadBalanced groups and power fencing work while the API server is down.
package withoutapi
