// Package containers tests containers that are whole servers, adopted containers, and Bridged members of a balancer.
package containers
