package overview

import (
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/snapshot"
)

// Disk is a shared disk as the nodes of a cluster see it.
type Disk struct {
	// Device or backing file, as the Resource names it.
	Device string `json:"device"`
	// Identity is the WWID of the disk, or the UUID of its file system.
	Identity string `json:"identity,omitempty"`
	// Size of the disk; for a LoopbackDisk the one that the Resource wants.
	Size string `json:"size,omitempty"`
	// Reservation is how the disk keeps other hosts from writing: Enforced, Advisory (no proof) or None; empty when nobody has tried.
	Reservation string `json:"reservation,omitempty"`
	// Holder is the node that holds the reservation.
	Holder string `json:"holder,omitempty"`
	// SeenBy and HiddenFrom are the nodes that see the disk, and those that look for it in vain.
	SeenBy     []string `json:"seenBy"`
	HiddenFrom []string `json:"hiddenFrom,omitempty"`
	// Resources use the disk: namespace and name.
	Resources []string `json:"resources"`
	// Messages are what the nodes say is wrong with it.
	Messages []string `json:"messages,omitempty"`
	// Free says that no resource names the disk and nothing is on it, on any node that sees it.
	Free bool `json:"free,omitempty"`
	// Holds is what is on a disk that no resource names.
	Holds string `json:"holds,omitempty"`
	// SharedWriters says that all members of a group write to the disk. It then has no Holder.
	SharedWriters bool `json:"sharedWriters,omitempty"`
	// Writers are the nodes on which a disk with shared writers is online.
	Writers []string `json:"writers,omitempty"`
}

// Disks are all disks that resources name, by device, then those that none names and several nodes see.
func Disks(o *snapshot.Objects) []Disk {
	byDevice := map[string]*Disk{}
	of := func(device string) *Disk {
		if byDevice[device] == nil {
			byDevice[device] = &Disk{Device: device, SeenBy: []string{}, Resources: []string{}}
		}
		return byDevice[device]
	}
	for _, r := range o.Resources {
		var d *Disk
		switch {
		case r.Spec.PhysicalDisk != nil:
			d = of(r.Spec.PhysicalDisk.Device)
			if snapshot.SharedWriters(r) {
				d.SharedWriters = true
				d.Writers = append(d.Writers, writersOf(o, r)...)
			}
		case r.Spec.LoopbackDisk != nil:
			d = of(r.Spec.LoopbackDisk.File)
			if size := r.Spec.LoopbackDisk.Size; size != nil {
				d.Size = size.String()
			}
		default:
			continue
		}
		d.Resources = append(d.Resources, r.Namespace+"/"+r.Name)
	}
	for _, n := range o.Nodes {
		if n.Status.Agent == nil {
			continue
		}
		for i := range n.Status.Agent.Disks {
			seen := &n.Status.Agent.Disks[i]
			of(seen.Device).add(o, n.Name, seen)
		}
	}
	list := make([]Disk, 0, len(byDevice))
	for _, d := range byDevice {
		list = append(list, *d)
	}
	slices.SortFunc(list, func(a, b Disk) int { return cmp.Compare(a.Device, b.Device) })
	// Agents report the disk of a refused resource as unused.
	isNamed := func(d Disk) bool { return byDevice[d.Device] != nil }
	return append(list, slices.DeleteFunc(unusedDisks(o), isNamed)...)
}

func writersOf(o *snapshot.Objects, disk *v1alpha1.Resource) []string {
	var nodes []string
	for _, m := range disk.Status.Members {
		n := o.Node(m.Node)
		isUp := n != nil && n.Status.State != v1alpha1.NodeDown
		if isUp && m.State == v1alpha1.ResourceOnline {
			nodes = append(nodes, m.Node)
		}
	}
	return nodes
}

func (d *Disk) add(o *snapshot.Objects, node string, seen *v1alpha1.AgentDisk) {
	if seen.Message != "" {
		d.Messages = append(d.Messages, node+": "+seen.Message)
	}
	if !seen.Visible {
		d.HiddenFrom = append(d.HiddenFrom, node)
		return
	}
	d.SeenBy = append(d.SeenBy, node)
	d.Identity = cmp.Or(d.Identity, seen.Identity)
	if seen.Size != nil {
		d.Size = cmp.Or(d.Size, seen.Size.String())
	}
	// The weakest word counts: what one host can ignore is no proof.
	rank := []string{string(v1alpha1.ReservationNone), string(v1alpha1.ReservationAdvisory), string(v1alpha1.ReservationEnforced)}
	if said := string(seen.Reservation); said != "" && (d.Reservation == "" || slices.Index(rank, said) < slices.Index(rank, d.Reservation)) {
		d.Reservation = said
	}
	// A node that is down still reports the reservation that its successor has preempted.
	if holder := o.NodeByID(seen.Holder); holder != nil && !d.SharedWriters && (d.Holder == "" || holder.Status.State != v1alpha1.NodeDown) {
		d.Holder = holder.Name
	}
}

// use says what the disk is used by.
func (d *Disk) use() string {
	switch {
	case d.Free:
		return "free"
	case d.SharedWriters:
		return strings.Join(d.Resources, ",") + " (shared writers)"
	case d.Holds != "":
		return "no resource; contains " + d.Holds
	}
	if len(d.Resources) == 0 && d.Reservation == string(v1alpha1.ReservationNone) {
		return "no resource; it cannot be shared"
	}
	return strings.Join(d.Resources, ",")
}

// WriteDisks writes disks for people.
func WriteDisks(w io.Writer, disks []Disk, s Style) error {
	if len(disks) == 0 {
		_, err := io.WriteString(w, "No resource"+s.Scope()+" uses a disk, and no unused disk is visible to more than one node.\n")
		return err
	}
	t := table{painted: -1}
	t.add("DISK", "IDENTITY", "SIZE", "RESERVATION", "HOLDER", "SEEN BY", "NOT SEEN BY", "USED BY")
	for i := range disks {
		d := &disks[i]
		cells := []string{
			d.Device, d.Identity, d.Size, d.Reservation, cmp.Or(d.Holder, strings.Join(d.Writers, ",")),
			strings.Join(d.SeenBy, ","), strings.Join(d.HiddenFrom, ","), d.use(),
		}
		for n := range cells {
			cells[n] = cmp.Or(cells[n], "-")
		}
		t.add(cells...)
	}
	var b strings.Builder
	t.write(&b, s.Paint)
	for i := range disks {
		for _, message := range disks[i].Messages {
			b.WriteString("\n" + disks[i].Device + ", " + s.cut(message) + "\n")
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
