// Package nested tests clusters whose nodes are containers of another cluster. It runs the samples in config/samples/container-clusters,
// with a separate control plane for the inner clusters.
package nested
