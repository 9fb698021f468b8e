// Package backend is the contract between the FileShare resource type and the file server of one protocol.
package backend

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"time"

	"github.com/go-logr/logr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// ErrRestart is returned by Apply for a change that the running server cannot take over.
var ErrRestart = errors.New("the server must restart")

// ErrOutdated is returned by Maintain, alone or joined with other errors, to ask for an Apply although no share has changed.
var ErrOutdated = errors.New("the server's configuration is being updated")

// ExitReason is an error of Start: the server's own words for why it has exited.
type ExitReason string

func (r ExitReason) Error() string { return string(r) }

// Backend configures and checks the server of one protocol. Calls for one server come from several processes and from later
// agents, so it keeps nothing in memory. Prepare, Start, Apply and Stop hold the server's lock; Probe and Maintain do not.
type Backend interface {
	// Traits returns what is the same for every server of the protocol.
	Traits() Traits
	// Check returns what this host lacks for a share, or for any share if spec is nil.
	Check(ctx context.Context, spec *v1alpha1.FileShare) []resourcetype.Problem
	// Inspect runs before Prepare when a share goes online, without the lock. It may read all files of a share that has never been
	// served, and then calls progress regularly. An error refuses the share.
	Inspect(ctx context.Context, srv *Server, share *Share, progress func(files int)) error
	// Prepare runs before a share joins the server and before its settings change. srv.Shares are the other shares, and the server
	// may not be running. An error refuses this share or this change alone. inst.Variables is set only when the share goes online.
	Prepare(ctx context.Context, srv *Server, share *Share, inst *resourcetype.Instance) error
	// Start writes the configuration for srv.Shares, starts the processes with srv.Spawn, and returns when the server answers.
	// ctx is cancelled if one of the processes exits.
	Start(ctx context.Context, srv *Server) error
	// Resume finishes a Start that an earlier agent began. It fails if that has not spawned all processes.
	Resume(ctx context.Context, srv *Server) error
	// Apply makes the running server serve exactly srv.Shares, and returns when that is in effect. Clients of a removed share lose
	// their open files; no other client notices. srv.Listening are the addresses with which the server was started.
	Apply(ctx context.Context, srv *Server, before []Share) error
	// Stop asks the server to exit in order. The caller kills the control group afterwards.
	Stop(ctx context.Context, srv *Server) error
	// Probe speaks the protocol. With a nil share it checks only that the server answers.
	Probe(ctx context.Context, srv *Server, share *Share) error
	// Maintain does periodic work for an online share. An error is shown in the share's status and does not fail it.
	Maintain(ctx context.Context, srv *Server, share *Share, inst *resourcetype.Instance) error
}

// Traits are the constants of a protocol.
type Traits struct {
	// Port is the TCP port on which clients connect.
	Port uint16
	// Key returns the form in which the server compares share names. Nil compares them as they are.
	Key func(name string) string
	// CheckName says why a subdirectory cannot be shared under its name. It may be nil.
	CheckName func(name string) error
	// MaxSubdirectories lowers the limit on the subdirectories of one share, unless it is 0.
	MaxSubdirectories int
	// StateFiles are the files in StateDir that must never be replaced by empty ones. Every server that has run has the first.
	StateFiles []string
	// HostService is the systemd unit of the distribution's own server, which may hold the port.
	HostService string
	// Gather is how long a share waits for others that start or stop with it, so that clients never reach a server that has only
	// some of its shares.
	Gather time.Duration
}

// Server is the file server of one group and protocol on this host.
type Server struct {
	Group resourcetype.Identity
	// NetworkName is the name that clients use; empty if no share depends on one.
	NetworkName string
	// Addresses are the addresses that the shares depend on and that this host has, sorted. It is not empty in Start.
	Addresses []netip.Addr
	// Listening is Addresses as it was at the start; empty while the server is not running.
	Listening []netip.Addr
	// StateDir is on the group's disk and moves with it. A tenant may be able to write there. The path follows no symbolic link, and
	// is valid in this process during this call. It is empty in Probe and Stop.
	StateDir string
	// HeldStateDir is the path of StateDir for the server's processes.
	HeldStateDir string
	// RunDir is on this host, for configuration and sockets. It is removed when the server stops.
	RunDir string
	// LogPath is the file that receives the output of the server's processes. It may be truncated at any time.
	LogPath string
	// Cgroup is the path of the control group of the server's processes.
	Cgroup string
	// Shares are sorted by the time at which they joined.
	Shares []Share
	// PIDs are the processes that Spawn has started, in that order.
	PIDs []int
	// Spawn starts a foreground process in the control group, with PATH and env as its environment. The server has failed when
	// any such process exits. It is set in Start and Apply only.
	Spawn func(argv, env []string) (pid int, err error)
	// Hold starts a process that keeps files open, from descriptor 3 on, for as long as the server runs. It counts as one of Spawn's.
	Hold func(files ...*os.File) error
	// Secret reads a Secret. It is nil in a separate monitor process, where Prepare has inst.Variables, and never nil in Maintain.
	Secret func(ctx context.Context, namespace, name string) (map[string][]byte, error)
	Log    logr.Logger
}

// Share is one FileShare resource.
type Share struct {
	Resource resourcetype.Identity `json:"resource"`
	Spec     v1alpha1.FileShare    `json:"spec"`
	// Exports are the directories to serve: first Spec.Path under Spec.ShareName, then the subdirectories if the spec asks for them.
	// Names are unique within the server, valid UTF-8, and have no control characters and none of /\[]:|<>+=;,?*".
	Exports []Export `json:"exports"`
	// WholeDisk says that Spec.Path is the top directory of a disk, which also holds Quorate's own directories.
	WholeDisk bool `json:"wholeDisk,omitempty"`
	// Created tells Prepare that Spec.Path has just been created, with mode 1777.
	Created bool `json:"-"`
}

// Export is a directory under the name that clients use.
type Export struct {
	Name string `json:"name"`
	Path string `json:"path"`
	// Handle is the kernel's file handle of the directory. It changes when the directory is replaced.
	Handle string `json:"handle"`
}
