package lifecycle

// ReasonWritersUnknown is shown for a disk with shared writers while this node cannot list them (O52).
const ReasonWritersUnknown Reason = "WritersUnknown"

// endWriters stops the disks with shared writers that a resource used until now. The other nodes recover its locks only when this
// node's writer has ended (O50).
func (m *Machine) endWriters(stopped *resource) {
	for _, dependency := range stopped.spec.DependsOn {
		for _, name := range dependency.AnyOf {
			if disk := m.named(name); disk != nil && disk.spec.SharedWriters && disk.OnlineSince != 0 {
				disk.Stopping = true
			}
		}
	}
}
