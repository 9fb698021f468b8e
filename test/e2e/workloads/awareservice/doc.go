// Package awareservice tests a GenericService with both useNetworkName and clusterAware, on lab hosts that boot systemd.
package awareservice
