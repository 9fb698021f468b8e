package model

// Successor returns the node that may start a withdrawn group as soon as the former owner has released it, or nil (O49).
//
// A hand-over lists that node among the unproven owners, at the epoch after its own. Code that knows nothing of hand-overs therefore
// treats the node as one that may be running the group.
func (a Assignment) Successor() *Owner {
	if !a.Withdrawn() || len(a.Unproven) != 2 {
		return nil
	}
	if next := &a.Unproven[1]; next.Node == a.Target && next.Epoch == a.Epoch+1 {
		return next
	}
	return nil
}

// LastEpoch is the highest epoch that the assignment uses or reserves.
func (a Assignment) LastEpoch() Epoch {
	if next := a.Successor(); next != nil {
		return next.Epoch
	}
	return a.Epoch
}
