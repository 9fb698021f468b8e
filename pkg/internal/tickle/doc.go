// Package tickle prompts the TCP clients of a virtual IP to reconnect after the address has moved (rule O39).
//
// The owner lists the address's connections and sends the list to the other agents. The next owner sends each client a
// tickle ACK: an empty segment with sequence and acknowledgement number zero. The client answers with an ACK that carries its
// real numbers. The new owner's kernel has no such connection and replies with a reset, which the client accepts.
//
// A Tickler never sends a reset. If the connection exists on this host, the kernel ignores the client's answer, so a stale
// list does no harm. The lists therefore need no ordering, acknowledgement or storage.
package tickle
