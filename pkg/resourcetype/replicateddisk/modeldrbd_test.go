package replicateddisk

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/internal/proc"
	"github.com/quorate/quorate/pkg/resourcetype/replicateddisk/internal/drbd"
)

// This file models the DRBD 8.4 module with "fencing resource-and-stonith". The comments name the functions of Linux's
// drivers/block/drbd that each part follows. A write is atomic, so no request is ever in flight.

const (
	diskless  drbd.DiskState = "Diskless"
	unknown   drbd.DiskState = "DUnknown"
	listening                = "WFConnection"
)

// data is what an application has on a device.
type data struct {
	// writes counts the acknowledged writes that the device has.
	writes int
	stamp  uint64
	// head and rest say that the first MiB and the remainder are not blank.
	head, rest bool
	// reverted data lacks writes that DRBD's bitmap does not know of. corrupt data has one wrong block.
	reverted, corrupt bool
}

// metadata is DRBD's superblock. The zero value is none.
type metadata struct {
	drbd.Superblock
	generations                           drbd.Generations
	consistent, wasUpToDate, peerOutdated bool
}

// backing is a device that survives a power cut.
type backing struct {
	data
	metadata
	// grown hides the metadata until drbdmeta has moved it to the new end.
	grown bool
	// missing is true until udev has created the device's path.
	missing bool
}

func (b backing) hasMetadata() bool { return b.generations.Current != 0 && !b.grown }

// minor is a device's state in the kernel. The zero value does not exist.
type minor struct {
	exists, linked, primary, crashedPrimary bool
	// foreign is true for the minor of another DRBD resource.
	foreign        bool
	disk, peerDisk drbd.DiskState
	// connection is empty while the device is StandAlone.
	connection        string
	frozen, suspended bool
	secret            string
	discard           bool
	// fullSync is set on a target that gets every block.
	fullSync bool
}

func (m minor) attached() bool  { return m.exists && m.disk != diskless }
func (m minor) connected() bool { return m.connection != "" && m.connection != listening }

// procDRBD follows drbd_seq_show.
func (h *host) procDRBD() []byte {
	const version = "version: 8.4.11 (api:1/proto:86-101)\n"
	m := h.minor
	switch {
	case !m.exists:
		return []byte(version)
	case !m.attached() && m.connection == "" && !m.primary:
		return fmt.Appendf(nil, "%s%d: cs:Unconfigured\n", version, modelMinor)
	}

	roles := map[bool]string{true: "Primary", false: "Secondary"}
	peerRole := "Unknown"
	if m.connected() {
		peerRole = roles[h.peer.minor.primary]
	}
	flow := "r"
	if m.frozen || m.suspended {
		flow = "s"
	}
	return fmt.Appendf(nil, "%s%d: cs:%s ro:%s/%s ds:%s/%s C %s-----\n    ns:0 lo:0 pe:0 ua:0 ap:0\n",
		version, modelMinor, cmp.Or(m.connection, "StandAlone"), roles[m.primary], peerRole, m.disk, m.peerDisk, flow)
}

// drbdCommand runs drbdadm, drbdsetup or drbdmeta. The exit codes are those of print_config_error in drbdsetup.c.
func (h *host) drbdCommand(verb string, args []string) (string, error) {
	defer h.world.storeMetadata()
	m := &h.minor
	needsNoMinor := slices.Contains([]string{"check-resize", "create-md", "new-resource", "new-minor", "down"}, verb)
	if !m.exists && !needsNoMinor {
		return "", exit(10)
	}

	switch verb {
	case "new-resource", "disk-options":
	case "new-minor":
		// drbdadm creates the link after the minor (adm_new_minor), so a killed one leaves none.
		*m = minor{exists: true, linked: !h.world.losesAnswerOf(verb), disk: diskless, peerDisk: unknown}
	case "show":
		return fmt.Sprintf("resource {\n device minor %d;\n}\n", modelMinor), nil
	case "get-gi":
		if !m.attached() {
			return "", exit(1)
		}
		g := h.backing.generations
		return fmt.Sprintf("%016X:%016X:%016X:%016X:1:1:0:0:0:0:0\n", g.Current, g.Bitmap, g.History[0], g.History[1]), nil
	case "check-resize":
		h.backing.grown = false
		if !h.backing.hasMetadata() {
			return "", exit(1)
		}
	case "create-md":
		h.backing.metadata = metadata{generations: drbd.Generations{Current: 4}}
		h.backing.Serial = h.world.newID() << 40
	case "attach":
		return "", h.attach()
	case "connect":
		if m.connection != "" {
			return "", exit(10)
		}
		m.connection, m.secret, m.discard = listening, h.setting("shared-secret"), slices.Contains(args, "--discard-my-data")
	case "disconnect":
		h.world.breakConnection()
		m.connection = ""
	case "primary":
		return "", h.becomePrimary(slices.Contains(args, "--force"))
	case "secondary", "down":
		if h.mounted || h.writer.running() {
			return "", exit(11)
		}
		m.primary = false
		if verb == "down" {
			h.world.storeMetadata()
			*m = minor{}
		}
	case "suspend-io":
		m.suspended = true
	case "resume-io": // drbd_adm_resume_io
		if m.frozen && m.attached() {
			h.startGeneration()
		}
		m.frozen, m.suspended = false, false
	case "detach":
		h.world.checkDetach(h)
		m.disk = diskless
	default:
		h.world.t.Errorf("the model lacks the command %s", verb)
	}
	return "", nil
}

// foreignMinorCommand follows generic_get in drbdsetup.c, for a resource that the kernel does not have.
func (h *host) foreignMinorCommand(c proc.Command) error {
	if c.Args[0] != "show" {
		h.world.t.Errorf("%s runs %s %s on the minor of another resource", h.name, c.Path, c.Args)
	}
	fmt.Fprintln(c.Stderr, "received netlink error reply: No such device")
	return exit(20)
}

func exit(code int) error { return &proc.ExitError{Code: code} }

// setting reads the configuration, as drbdadm does for each command and handler.
func (h *host) setting(name string) string {
	text, _ := os.ReadFile(h.drbdFile("conf"))
	_, rest, _ := strings.Cut(string(text), name+` "`)
	value, _, _ := strings.Cut(rest, `"`)
	return value
}

func (h *host) drbdFile(extension string) string {
	return filepath.Join(h.runDir(), "drbd", "quorate-"+modelUID+"."+extension)
}

// attach follows drbd_adm_attach.
func (h *host) attach() error {
	m, b := &h.minor, h.backing
	if m.attached() || !b.hasMetadata() {
		return exit(10)
	}

	m.crashedPrimary = b.Primary
	switch {
	case !b.consistent:
		m.disk = drbd.Inconsistent
	case !b.wasUpToDate:
		m.disk = drbd.Outdated
	case b.peerOutdated:
		m.disk, m.peerDisk = drbd.UpToDate, drbd.Outdated
	default:
		m.disk = drbd.Consistent
	}
	return nil
}

// becomePrimary follows drbd_set_role.
func (h *host) becomePrimary(force bool) error {
	m := &h.minor
	forced := m.disk == drbd.Inconsistent || m.disk == drbd.Outdated
	switch {
	case m.primary:
		return nil
	case m.connected() && h.peer.minor.primary:
		return exit(11)
	case !m.attached(), forced && !force:
		return exit(17)
	case m.peerDisk == unknown && !h.fencePeer() && !force:
		return exit(11)
	}

	h.world.checkPromotion(h)
	m.primary, m.disk = true, drbd.UpToDate
	if forced || !m.connected() {
		h.startGeneration()
	}
	return nil
}

// fencePeer follows conn_try_outdate_peer, with the handler of the configuration.
func (h *host) fencePeer() bool {
	handler := strings.Fields(h.setting("fence-peer")) // test -e FILE && exit 4; exit 1
	if len(handler) < 3 || !h.minor.linked {
		return false
	}
	if _, err := os.Stat(handler[2]); err != nil {
		return false
	}
	h.minor.peerDisk = drbd.Outdated
	return true
}

// startGeneration follows the callers of drbd_uuid_new_current: one bitmap tracks all writes that the peer lacks.
func (h *host) startGeneration() {
	if g := &h.backing.generations; g.Bitmap == 0 {
		g.Bitmap, g.Current = g.Current, h.world.newID()
	}
}

// storeMetadata follows the end of _drbd_set_state.
func (w *world) storeMetadata() {
	for _, h := range w.hosts() {
		m, b := h.minor, &h.backing
		if m.attached() {
			b.Primary, b.Connected = m.primary, m.connected()
			b.consistent = m.disk != drbd.Inconsistent
			b.wasUpToDate = m.disk == drbd.Consistent || m.disk == drbd.UpToDate
			b.peerOutdated = m.peerDisk == drbd.Inconsistent || m.peerDisk == drbd.Outdated
		}
	}
}

// breakConnection follows conn_disconnect and sanitize_state: a primary freezes unless it knows that its peer is outdated.
func (w *world) breakConnection() {
	for _, h := range w.hosts() {
		m := &h.minor
		if !m.connected() {
			continue
		}
		m.connection = listening
		if m.peerDisk == drbd.Inconsistent {
			continue
		}
		m.peerDisk = unknown
		if m.primary && m.attached() {
			if m.frozen = !h.fencePeer(); !m.frozen {
				h.startGeneration()
			}
		}
	}
	w.storeMetadata()
}

// advanceDRBD lets the kernels finish a resynchronisation, or else connect.
func (w *world) advanceDRBD() {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.storeMetadata()
	for _, h := range w.hosts() {
		if h.minor.connection == "SyncTarget" {
			w.finishSync(h)
			return
		}
	}

	a, b := w.a.minor, w.b.minor
	bothWait := a.connection == listening && b.connection == listening && a.attached() && b.attached()
	if bothWait && a.secret == b.secret {
		w.handshake()
	}
}

// handshake follows drbd_sync_handshake.
func (w *world) handshake() {
	for _, h := range w.hosts() {
		if isTarget, full := h.isSyncTarget(); isTarget && !h.minor.primary {
			w.startSync(h, full)
			return
		}
	}

	equal := w.a.backing.generations.Current == w.b.backing.generations.Current
	if !equal || w.a.minor.primary && w.b.minor.primary {
		w.a.minor.connection, w.b.minor.connection = "", ""
		return
	}
	w.mirror()
}

// isSyncTarget follows drbd_uuid_compare, whose rule numbers are on the right.
func (h *host) isSyncTarget() (isTarget, full bool) {
	own, peer := h.backing.generations, h.peer.backing.generations
	switch {
	case own.Fresh(): // 20
		return true, true
	case own.Current == peer.Current: // 41
		return h.peer.minor.primary && (h.minor.crashedPrimary || h.peer.minor.crashedPrimary), false
	case own.Current == peer.Bitmap: // 50
		return true, false
	case slices.Contains(peer.History[:], own.Current): // 60
		return true, true
	case own.Bitmap != 0 && own.Bitmap == peer.Bitmap: // 90
		return h.minor.discard, false
	}
	return h.minor.disk == drbd.Inconsistent && h.peer.minor.disk == drbd.UpToDate && own.History == peer.History, true
}

// startSync follows drbd_start_resync and drbd_gen_and_send_sync_uuid.
func (w *world) startSync(target *host, full bool) {
	source := target.peer
	if permit, guarded := strings.CutPrefix(target.setting("before-resync-target"), "rm "); guarded && os.Remove(permit) != nil {
		target.minor.connection = ""
		return
	}
	w.checkOverwrite(target)

	id := w.newID()
	source.backing.setBitmap(id)
	target.backing.generations.Current, target.backing.generations.Bitmap = id, 0

	target.minor.connection, source.minor.connection = "SyncTarget", "SyncSource"
	target.minor.disk, source.minor.peerDisk = drbd.Inconsistent, drbd.Inconsistent
	target.minor.peerDisk, source.minor.frozen = drbd.UpToDate, false
	target.minor.fullSync = target.minor.fullSync || full
}

// setBitmap follows drbd_uuid_set.
func (b *backing) setBitmap(id uint64) {
	g := &b.generations
	if g.Bitmap != 0 {
		g.History = [2]uint64{g.Bitmap, g.History[0]}
	}
	g.Bitmap = id
}

// finishSync follows drbd_resync_finished.
func (w *world) finishSync(target *host) {
	source := target.peer
	if target.backing.reverted && !target.minor.fullSync {
		w.t.Errorf("%s has gone back in time, and gets only the blocks in the bitmap", target.name)
	}
	stillCorrupt := target.backing.corrupt && !target.minor.fullSync

	source.backing.setBitmap(0)
	target.backing.generations = source.backing.generations
	target.backing.data = source.backing.data
	target.backing.corrupt = stillCorrupt
	w.mirror()
}

func (w *world) mirror() {
	for _, h := range w.hosts() {
		m := &h.minor
		m.connection, m.disk, m.peerDisk = "Connected", drbd.UpToDate, drbd.UpToDate
		m.frozen, m.crashedPrimary, m.fullSync = false, false, false
	}
}

// failDisk follows __drbd_chk_io_error and after_state_ch. The primary goes on without a freeze. The failed disk keeps
// its metadata.
func (w *world) failDisk(replica *host) {
	w.mu.Lock()
	defer w.mu.Unlock()
	replica.minor.disk, replica.peer.minor.peerDisk = diskless, diskless
	replica.peer.startGeneration()
}

// change applies a write to the primary, and to a peer that is up to date. It reports whether the write completes.
func (h *host) change(write func(*data)) bool {
	m := h.minor
	if !m.primary || !m.attached() || m.frozen || m.suspended {
		return false
	}
	write(&h.backing.data)
	if m.connected() && m.peerDisk == drbd.UpToDate {
		write(&h.peer.backing.data)
	}
	return true
}
