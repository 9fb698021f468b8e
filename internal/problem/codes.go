package problem

// Codes of host problems for which the API has no constant.
const (
	ACLsNotEnforced  = "ACLsNotEnforced"
	ChecksOverdue    = "ChecksOverdue"
	HostDiffers      = "HostDiffers"
	NetworkConflict  = "NetworkConflict"
	NextStartFails   = "NextStartFails"
	NoBootAgent      = "NoBootAgent"
	NoShutdownUnit   = "NoShutdownUnit"
	NotCompared      = "NotCompared"
	PortUnreachable  = "PortUnreachable"
	ServiceProxyDown = "ServiceProxyDown"
	ReceiverFailing  = "ReceiverFailing"
	ResizeFailed     = "ResizeFailed"
	ResourceWarning  = "ResourceWarning"
)

// Codes of the problems of virtual machines.
const (
	ChangesPending     = "ChangesPending"
	DomainChanged      = "DomainChanged"
	DomainExists       = "DomainExists"
	GuestPaused        = "GuestPaused"
	LibvirtUnavailable = "LibvirtUnavailable"
	LowMemory          = "LowMemory"
	MissingBridge      = "MissingBridge"
	TrialPending       = "TrialPending"
	TrialStartFailed   = "TrialStartFailed"
	UnfitCPU           = "UnfitCPU"
	WritesLeftBehind   = "WritesLeftBehind"
	WritesOutsideGroup = "WritesOutsideGroup"
)

// Causes that agents report.
const (
	// APIUnanswered says that a Secret could not be read because of the API server.
	APIUnanswered = "APIUnanswered"
	// Recovering says that a disk answers again.
	Recovering = "Recovering"
	// NoStatus and ReportsOff are the results of asking a fence device about a host that is up.
	NoStatus   = "NoStatus"
	ReportsOff = "ReportsOff"
	// Redirected says that another machine or a container answers for a served port.
	Redirected = "Redirected"
	// OnStandby says that the host that would take a group over does not admit connections to a served port.
	OnStandby = "OnStandby"
	// PortTaken says that another program on a standby listens on a served port.
	PortTaken = "PortTaken"
	// LargePackets says that full packets do not get through to that host, or back.
	LargePackets = "LargePackets"
	// HostAddress says that a workload listens at an address that does not follow its group.
	HostAddress = "HostAddress"
	// UnreadEdit says that a workload's settings have changed since it read them.
	UnreadEdit = "UnreadEdit"
	// DataOnHost and HostNameInData say why a workload's data would not serve it on another host.
	DataOnHost     = "DataOnHost"
	HostNameInData = "HostNameInData"
	// NotChecked and Sampled say that the agent may not know all files that a workload uses.
	NotChecked = "NotChecked"
	Sampled    = "Sampled"
)
