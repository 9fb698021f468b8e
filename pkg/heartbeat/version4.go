package heartbeat

// Version 4: the body of version 3 with two more flags for each peer, that the sender waits for it and that it has no TCP connection
// with it (R17). Earlier versions leave them out, which is safe: the peer then stays in the view.

// heardFlagsOfVersion is above all flags of a peer that a version knows.
func heardFlagsOfVersion(version uint8) byte {
	if version < 4 {
		return heardAwaited
	}
	return heardEnd
}
