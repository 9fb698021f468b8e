// Package alerts tests that each loss of redundancy reaches a person, on clusters as people install them.
package alerts
