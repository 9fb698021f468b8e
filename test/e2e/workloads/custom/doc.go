// Package custom tests the resource type Custom and cluster-aware applications on the lab.
package custom
