package pki

import (
	"crypto/x509"
	"slices"
)

// Step is a state of a Rotation. The control plane takes each step first, and then the hosts.
//
// A step begins when all have taken the one before, and the credentials of any two consecutive steps work together.
// So no interruption locks a host out, and neither does a rebuild from a save that is one step behind.
type Step string

// A rotation takes the first four steps. The last two are the way back.
const (
	// StepTrust makes each host trust both CAs, and offer a new key.
	StepTrust Step = "Trust"
	// StepAccept makes the API server accept both keys of each host.
	StepAccept Step = "Accept"
	// StepSwitch puts the new CA and keys to use.
	StepSwitch Step = "Switch"
	// StepRevoke ends the trust in the old ones.
	StepRevoke Step = "Revoke"
	// StepRevert puts the old CA and keys to use again.
	StepRevert Step = "Revert"
	// StepCancel ends the trust in the new ones.
	StepCancel Step = "Cancel"
)

// Authority is a CA's certificate and key in PEM.
type Authority struct {
	Certificate []byte `json:"certificate"`
	Key         []byte `json:"key"`
}

// AuthorityIn returns the CA among the files of a ControlPlane.Dir.
func AuthorityIn(files map[string][]byte) Authority {
	return Authority{Certificate: files[caCertFile], Key: withoutCertificates(files[caKeyFile])}
}

// RotationFormat is the version of a stored Rotation.
const RotationFormat = 1

// Rotation replaces the cluster's CA and the keys of all hosts.
type Rotation struct {
	Old Authority `json:"old"`
	New Authority `json:"new"`
	// Offers are the hosts' new public keys in DER, by node.
	Offers map[string][]byte `json:"offers"`
	Step   Step              `json:"step"`
	// Served says that the control plane has taken the step, and Taken lists the nodes that have.
	Served bool     `json:"served,omitempty"`
	Taken  []string `json:"taken,omitempty"`
	// Finished says that no step follows.
	Finished bool `json:"finished,omitempty"`
}

// NewRotation creates the CA that is to replace old.
func NewRotation(old Authority) (Rotation, error) {
	key, encoded, err := newKey()
	if err != nil {
		return Rotation{}, err
	}
	certificate, err := newCACertificate(key)
	next := Authority{Certificate: certificate, Key: encoded}
	return Rotation{Old: old, New: next, Offers: map[string][]byte{}, Step: StepTrust}, err
}

// Active is false for the zero Rotation, and for one that is over.
func (r *Rotation) Active() bool { return r.Step != "" && !r.Finished }

// Advance begins the next step, or finishes the rotation. All must have taken the current step.
func (r *Rotation) Advance() {
	next := map[Step]Step{StepTrust: StepAccept, StepAccept: StepSwitch, StepSwitch: StepRevoke, StepRevert: StepCancel}
	if step, exists := next[r.Step]; exists {
		r.begin(step)
	} else {
		r.Finished = true
	}
}

// TurnBack begins the way back, and reports whether that is still possible.
func (r *Rotation) TurnBack() bool {
	switch r.Step {
	case StepTrust:
		r.begin(StepCancel)
	case StepAccept, StepSwitch: // after a rebuild, hosts may be one step ahead
		r.begin(StepRevert)
	case StepRevoke:
		return false
	case StepRevert, StepCancel:
	}
	return true
}

func (r *Rotation) begin(step Step) {
	r.Step = step
	r.Served = false
	r.Taken = nil
}

func (r *Rotation) inUse() Authority {
	if r.Step == StepSwitch || r.Step == StepRevoke {
		return r.New
	}
	return r.Old
}

func (r *Rotation) trusted() []byte {
	if r.Step == StepRevoke || r.Step == StepCancel {
		return r.inUse().Certificate
	}
	return slices.Concat(r.Old.Certificate, r.New.Certificate)
}

// updateMembers lists the keys that the step accepts, and reports whether it has removed any.
func (r *Rotation) updateMembers(m *Members) (removed bool, err error) {
	for node, member := range m.Hosts {
		offer, offerErr := x509.ParsePKIXPublicKey(r.Offers[node])
		hasOffered := offerErr == nil
		needsListing := hasOffered && r.Step != StepTrust && r.Step != StepCancel && !m.Trusts(node, offer)
		if needsListing {
			if member.Next, err = hostCertificate(node, offer); err != nil {
				return false, err
			}
		}
		switch {
		case r.Step == StepRevoke && !hasOffered: // its join never got as far as a Node
			delete(m.Hosts, node)
			removed = true
			continue
		case r.Step == StepRevoke && member.Next != nil:
			member.Certificate = member.Next
			fallthrough
		case r.Step == StepCancel && member.Next != nil:
			member.Next = nil
			removed = true
		}
		m.Hosts[node] = member
	}
	return removed, nil
}
