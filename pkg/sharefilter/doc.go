// Package sharefilter has the kernel share one address with other hosts: all of them get every packet, and each answers the clients that a
// balance.Holding gives it. There is no dispatcher, and no process is needed once it is set.
//
// Frames. Neighbours know the address at a hardware address that is no host's own. The kernel answers them by itself; rules put the shared
// hardware address into its answers and questions (ARP, neighbour discovery). Nothing is ever sent from it, so switches do not learn where it is
// and bring its frames to everybody, or with IGMP to the members of a group. The interface takes such frames through an entry in its list of
// hardware addresses.
//
// Packets. A rule between connection tracking and address translation hashes the client and looks for its bucket in a set. TCP connections that
// are here stay here when their bucket moves; the first segment of a new one always goes by the bucket, as every datagram does. A segment of a
// connection that nobody here knows is refused, so that the client connects anew, unless another host may have the connection. What comes over
// other interfaces, or from this host, nobody else has got: it is answered here. Packets to other addresses pass a few comparisons; but connection
// tracking is on for them, too, if nothing else had it on.
//
// Containers with an address of their own get what is theirs by address translation, and so do their answers go back: they see this host's
// address as the client's, except with Config.KeepClientAddress. The host must forward packets for that.
//
// Limits. On an interface that is a bridge, frames to the address are broadcast to its ports. If the host filters what its bridges forward
// (net.bridge.bridge-nf-call-iptables, which Kubernetes asks for), containers and guests on that bridge, as clients, reach this host only. Two
// IPv4 balancers of mode IGMP whose addresses end in the same two bytes have one group: they must not be on the same interface. Hosts of
// different byte order disagree about IPv6 clients.
//
// The lease of this node is pkg/addressguard's matter, whose rules come before these.
package sharefilter
