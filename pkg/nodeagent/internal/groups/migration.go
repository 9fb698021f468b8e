package groups

import (
	"encoding/json"
	"time"

	"github.com/quorate/quorate/pkg/kube"
	"github.com/quorate/quorate/pkg/model"
	"github.com/quorate/quorate/pkg/monitor"
)

// MigrationChannel is the mesh channel of live migrations (docs/design/migration.md). Another message format needs
// another name.
const MigrationChannel = "migration"

// Migrations carries out live migrations. See monitor.Monitor.
type Migrations interface {
	Send(groupUID string, id monitor.ImageID, timeout time.Duration)
	AbortMigration(groupUID string, id monitor.ImageID, why string)
	Receive(d monitor.GroupDesired, id monitor.ImageID)
	Discard(groupUID, why string)
}

// migrationStep is what a message says about a memory image.
type migrationStep string

const (
	// The source offers and releases an image.
	stepOffered  migrationStep = "offered"
	stepReleased migrationStep = "released"
	// The target receives it.
	stepReceiving migrationStep = "receiving"
	stepReceived  migrationStep = "received"
	// Either host can give it up.
	stepFailed migrationStep = "failed"
)

// migrationMessage is the latest word of one host of a migration.
type migrationMessage struct {
	Namespace string          `json:"namespace"`
	Name      string          `json:"name"`
	UID       string          `json:"uid"`
	Image     monitor.ImageID `json:"image"`
	Step      migrationStep   `json:"step"`
	Reason    string          `json:"reason,omitempty"`
}

func (m migrationMessage) handOver() handOver {
	return handOver{
		Namespace: m.Namespace, Name: m.Name, UID: m.UID, Epoch: m.Image.Epoch, From: m.Image.From, To: m.Image.To,
	}
}

// says reports whether the message is that step of that image.
func (m migrationMessage) says(step migrationStep, id monitor.ImageID) bool {
	return m.Step == step && m.Image == id
}

// covers reports whether the image belongs to the hand-over.
func (h handOver) covers(id monitor.ImageID) bool {
	return h.UID != "" && id.Epoch == h.Epoch && id.From == h.From && id.To == h.To
}

// ReceiveMigration takes a message from the other host of a live migration. It never blocks.
func (rec *Reconciler) ReceiveMigration(from model.NodeID, _ string, data []byte) {
	var m migrationMessage
	if err := json.Unmarshal(data, &m); err != nil || from != m.Image.From.ID && from != m.Image.To.ID {
		return
	}
	key := m.handOver().key()
	rec.inbox.putMigration(key, m)
	rec.requeue(false, map[kube.Key]bool{key: true})
	rec.WakeUp()
}

// MigrationReported has a group reconciled whose migration may have advanced. It never blocks.
func (rec *Reconciler) MigrationReported(r *monitor.GroupReport) {
	if r.Migration.Phase != "" {
		rec.requeue(false, map[kube.Key]bool{{Namespace: r.Group.Namespace, Name: r.Group.Name}: true})
		rec.WakeUp()
	}
}

func (in *inbox) putMigration(key kube.Key, m migrationMessage) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.migrations == nil {
		in.migrations = map[kube.Key]migrationMessage{}
	}
	in.migrations[key] = m
}

// takeMigration removes the last message about the group, and returns it if it is for that UID.
func (in *inbox) takeMigration(key kube.Key, uid string) migrationMessage {
	in.mu.Lock()
	defer in.mu.Unlock()
	m := in.migrations[key]
	delete(in.migrations, key)
	if m.UID != uid {
		return migrationMessage{}
	}
	return m
}

func messageAbout(r *monitor.GroupReport, id monitor.ImageID) migrationMessage {
	return migrationMessage{Namespace: r.Group.Namespace, Name: r.Group.Name, UID: r.Group.UID, Image: id}
}

// tell sends a step of a migration to its other host.
func (rec *Reconciler) tell(
	to model.NodeID, r *monitor.GroupReport, id monitor.ImageID, step migrationStep, reason string,
) {
	m := messageAbout(r, id)
	m.Step = step
	m.Reason = reason
	if data, err := json.Marshal(m); err == nil && rec.cfg.SendMigration != nil {
		rec.cfg.SendMigration(to, m.UID, data)
	}
}

// reportOf returns the monitor's report of a group, or one with only its identity.
func (rec *Reconciler) reportOf(key kube.Key, uid string) *monitor.GroupReport {
	for _, r := range rec.cfg.Monitor.Named(key.Namespace, key.Name) {
		if r.Group.UID == uid {
			return &r
		}
	}
	var r monitor.GroupReport
	r.Group.Namespace = key.Namespace
	r.Group.Name = key.Name
	r.Group.UID = uid
	return &r
}
