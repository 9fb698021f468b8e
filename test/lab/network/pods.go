package network

import (
	"fmt"
	"net"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
)

// ServiceIP is the address of the Service "kubernetes", through which pods reach the API server: the first one of [ServiceRange].
const (
	ServiceIP    = "10.96.0.1"
	ServiceRange = "10.96.0.0/24"
)

// PodRange is where the pods of the host of a number have their addresses.
func PodRange(number int) string { return fmt.Sprintf("10.88.%d.0/24", number) }

// RoutePods tells a connected host, whose network namespace is that of process pid, the ways over the management network to the pods of the
// other nodes and to the API server, or gives it [ServiceIP] if it is the server itself.
func RoutePods(pid, number, server int, nodes []int) error {
	ns, err := netns.GetFromPid(pid)
	if err != nil {
		return fmt.Errorf("routes to pods: %w", err)
	}
	defer ns.Close()
	handle, err := netlink.NewHandleAt(ns)
	if err != nil {
		return fmt.Errorf("routes to pods: %w", err)
	}
	defer handle.Close()
	ways := map[string]int{}
	for _, node := range nodes {
		ways[PodRange(node)] = node
	}
	delete(ways, PodRange(number))
	if number == server {
		if err := addAddress(handle, "lo", ServiceIP+"/32"); err != nil {
			return err
		}
	} else {
		ways[ServiceIP+"/32"] = server
	}
	for target, by := range ways {
		_, to, err := net.ParseCIDR(target)
		if err == nil {
			err = handle.RouteAdd(&netlink.Route{Dst: to, Gw: net.ParseIP(ManagementAddress(by))})
		}
		if err != nil {
			return fmt.Errorf("route to %s: %w", target, err)
		}
	}
	return nil
}
