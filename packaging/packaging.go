// Package packaging holds the files of the deb and rpm packages, and the template of the krew manifest. hack/dist.sh builds them.
package packaging

import _ "embed" // the unit

// Unit is the systemd unit of the agent.
//
//go:embed quorate-agent.service
var Unit string

// ShutdownUnit is the systemd unit that delays a shutdown of the host until its groups have moved.
//
//go:embed quorate-shutdown.service
var ShutdownUnit string

// PodOrder is the drop-in that orders the scopes of pods' containers before ShutdownUnit.
//
//go:embed quorate-pods.conf
var PodOrder string
