package pki

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// rotationsDir has a host's old and new key of each rotation.
const rotationsDir = "rotations"

var errForeignRotation = errors.New("this host does not trust the CA of the recorded rotation, so it changes nothing")

// Take applies a rotation's step to the control plane's files. It can be repeated.
//
// restart says that the servers must restart: their clients read the CA once, and a watch outlives its credentials.
func (c ControlPlane) Take(ctx context.Context, r *Rotation, now time.Time) (restart bool, err error) {
	ca := r.inUse()
	if !c.Host.TrustsCA(ca.Certificate) {
		return false, errForeignRotation
	}
	err = UpdateMembers(ctx, c.Dir, func(m *Members) (err error) {
		restart, err = r.updateMembers(m)
		if err != nil || !restart || r.Step != StepRevoke {
			return err
		}
		m.RevokedAt = now // the manager then replaces the heartbeat key
		return os.RemoveAll(c.runFile(serviceAccountFile))
	})
	if err != nil {
		return false, err
	}
	signing, err := c.readCA()
	if err != nil {
		return restart, err
	}
	if !bytes.Equal(EncodeCertificate(signing.certificate.Raw), ca.Certificate) {
		// The key's file gets the certificate too, so that no power cut separates the two.
		if err := writeIfChanged(filepath.Join(c.Dir, caKeyFile), slices.Concat(ca.Key, ca.Certificate)); err != nil {
			return restart, err
		}
		restart = true
	}
	return restart, writeIfChanged(filepath.Join(c.Dir, caCertFile), ca.Certificate)
}

// TrustsCA reports whether the host's kubeconfigs have a CA certificate, given in PEM.
func (h Host) TrustsCA(certificate []byte) bool {
	profile, err := h.Profile()
	return err == nil && len(certificate) > 0 && bytes.Contains(profile.CA, certificate)
}

// Successor holds the key that the host gets from a rotation.
func (h Host) Successor(r *Rotation) Host { return h.rotationKey(r, "new") }

func (h Host) predecessor(r *Rotation) Host { return h.rotationKey(r, "old") }

func (h Host) rotationKey(r *Rotation, name string) Host {
	return Host{Dir: filepath.Join(h.Dir, rotationsDir, Fingerprint(r.New.Certificate)[:16], name)}
}

// Take applies a rotation's step to the host's files, and records that in r. It can be repeated.
func (h Host) Take(r *Rotation, now time.Time) error {
	if !h.TrustsCA(r.inUse().Certificate) {
		return errForeignRotation
	}
	return h.update(func(p Profile) (err error) {
		switch r.Step {
		case StepTrust:
			r.Offers[p.Node], err = h.offerKey(r)
		case StepSwitch:
			err = h.copyKeyFrom(h.Successor(r))
		case StepRevert:
			if h.predecessor(r).HasKey() {
				err = h.copyKeyFrom(h.predecessor(r))
			}
		case StepAccept, StepRevoke, StepCancel:
		default:
			err = fmt.Errorf("this version does not know the step %q of a CA rotation: upgrade the host", r.Step)
		}
		if err != nil {
			return err
		}
		p.CA = r.trusted()
		r.Taken = append(r.Taken, p.Node)
		return h.write(p, now, false)
	})
}

func (h Host) offerKey(r *Rotation) ([]byte, error) {
	if old := h.predecessor(r); !old.HasKey() {
		if err := old.copyKeyFrom(h); err != nil {
			return nil, err
		}
	}
	key, err := h.Successor(r).EnsureKey()
	if err != nil {
		return nil, err
	}
	return x509.MarshalPKIXPublicKey(key.Public())
}

func (h Host) copyKeyFrom(other Host) error {
	if _, err := readKey(other.keyPath()); err != nil {
		return err
	}
	key, err := os.ReadFile(other.keyPath())
	if err != nil {
		return err
	}
	return writeIfChanged(h.keyPath(), key)
}
