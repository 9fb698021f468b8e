package v1alpha1

// ContainerNetwork is the network mode of a container.
// +kubebuilder:validation:Enum=Host;Bridged;Private
type ContainerNetwork string

// Networks of a container.
const (
	// ContainerNetworkHost is the host's own.
	ContainerNetworkHost ContainerNetwork = "Host"
	// ContainerNetworkBridged is one of its own, with an address that clients reach.
	ContainerNetworkBridged ContainerNetwork = "Bridged"
	// ContainerNetworkPrivate is one of its own behind the host: its address means something on its host alone, so it may be the same on every
	// node. Clients reach it through a balancer.
	ContainerNetworkPrivate ContainerNetwork = "Private"
)

// ContainerPullPolicy controls when a host pulls an image from its registry.
// +kubebuilder:validation:Enum=IfNotPresent;Always;Never
type ContainerPullPolicy string

// Pull policies.
const (
	// ContainerPullIfNotPresent fetches an image that the host lacks, on every possible owner and before it is needed.
	ContainerPullIfNotPresent ContainerPullPolicy = "IfNotPresent"
	// ContainerPullAlways asks the registry at each start whether the name means another image by now. A registry that does not answer
	// keeps nothing from starting with the image that the host has.
	ContainerPullAlways ContainerPullPolicy = "Always"
	// ContainerPullNever uses only what somebody has put on the host.
	ContainerPullNever ContainerPullPolicy = "Never"
)

// Capability is a Linux capability that containers have by default, without the CAP_ prefix.
// +kubebuilder:validation:Enum=AUDIT_WRITE;CHOWN;DAC_OVERRIDE;FOWNER;FSETID;KILL;MKNOD;NET_BIND_SERVICE;NET_RAW;SETFCAP;SETGID;SETPCAP;SETUID;SYS_CHROOT
type Capability string

// CapabilityNetRaw allows raw and packet sockets.
const CapabilityNetRaw Capability = "NET_RAW"

// Container is a container that Quorate runs itself, with the host's containerd and outside Kubernetes.
// +kubebuilder:validation:XValidation:rule="(has(self.network) && self.network in ['Bridged', 'Private']) == (has(self.address) || has(self.nodeAddresses))",message="address must be set for the networks Bridged and Private, and for no other",fieldPath=".address"
// +kubebuilder:validation:XValidation:rule="!has(self.nodeAddresses) || (!has(self.address) && has(self.network) && self.network == 'Bridged')",message="nodeAddresses needs network Bridged, and replaces address",fieldPath=".nodeAddresses"
// +kubebuilder:validation:XValidation:rule="has(self.image) != (has(self.mounts) && self.mounts.exists(m, m.path == '/'))",message="set either image or a mount with path /",fieldPath=".image"
// +kubebuilder:validation:XValidation:rule="!has(self.bridge) || (has(self.network) && self.network == 'Bridged')",message="bridge must be set for network Bridged only",fieldPath=".bridge"
type Container struct {
	// image to run, such as docker.io/library/postgres:17. Prefer a digest (@sha256:...), which always identifies the same
	// image. Leave it out if a mount with path / holds the container's root file system.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=512
	Image string `json:"image,omitempty"`
	// pullPolicy controls when the image is pulled. IfNotPresent pulls it in advance on every possible owner.
	// +optional
	// +kubebuilder:default=IfNotPresent
	PullPolicy ContainerPullPolicy `json:"pullPolicy,omitempty"`
	// imagePullSecrets name Secrets of type kubernetes.io/dockerconfigjson in the resource's namespace. Agents try the credentials that match
	// the image, in order. A Role must allow agents to get each Secret.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=8
	ImagePullSecrets []LocalSecretReference `json:"imagePullSecrets,omitempty"`
	// dropCapabilities are removed from the container's default capabilities. Without NET_RAW it cannot capture or forge packets.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=14
	DropCapabilities []Capability `json:"dropCapabilities,omitempty"`
	// command replaces the image's entry point and arguments.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=1024
	Command []string `json:"command,omitempty"`
	// workingDir is the command's working directory. Defaults to the image's, or /.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^/`
	WorkingDir string `json:"workingDir,omitempty"`
	// init runs the container as a whole server, whose first process is an init system such as systemd. The container
	// can manage the cgroups below its own and run set-user-ID programs, and gets no further capabilities. Without an
	// image, command defaults to /sbin/init. The stop signal defaults to SIGRTMIN+3, which shuts systemd down.
	// +optional
	Init bool `json:"init,omitempty"`
	// user is the user, and optionally the group, that the container runs as (USER or USER:GROUP), by number or by a name
	// defined in the image. Defaults to the image's user, or root. File permissions on a disk use the numeric id, including
	// after the disk moves to another host.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^([0-9]{1,9}|[A-Za-z_][A-Za-z0-9_.-]*)(:([0-9]{1,9}|[A-Za-z_][A-Za-z0-9_.-]*))?$`
	User string `json:"user,omitempty"`
	// env lists environment variables to set in addition to those of the image.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	Env []EnvVar `json:"env,omitempty"`
	// mounts are the directories to mount in the container, from the group's disks or, if the Cluster allows it, from the host.
	// +optional
	// +listType=map
	// +listMapKey=path
	// +kubebuilder:validation:MaxItems=32
	Mounts []ContainerMount `json:"mounts,omitempty"`
	// network is the container's network mode.
	// +optional
	// +kubebuilder:default=Host
	Network ContainerNetwork `json:"network,omitempty"`
	// address is the address, with prefix length, of a Bridged or Private container. The first address of a Private container's
	// subnet is reserved for the host.
	// +optional
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="isCIDR(self) && cidr(self).ip().isGlobalUnicast()",message="address must be a unicast IPv4 or IPv6 address with its prefix length, such as 192.168.7.50/24"
	Address string `json:"address,omitempty"`
	// nodeAddresses replaces address for a Bridged container in a LoadBalanced group, which needs a different address
	// on each node. The resource's possibleOwners must list the same nodes.
	// +optional
	// +listType=map
	// +listMapKey=node
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	NodeAddresses []ContainerNodeAddress `json:"nodeAddresses,omitempty"`
	// bridge is the host bridge that a Bridged container connects to. Defaults to the bridge that has an address in the
	// container's subnet.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=15
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9_.-]+$`
	Bridge string `json:"bridge,omitempty"`
	// limits restrict the container's use of host resources. A limit that is not set does not apply.
	// +optional
	Limits *Limits `json:"limits,omitempty"`
	// devices of the host that the container may use; the Cluster must allow them.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=256
	// +kubebuilder:validation:items:Pattern=`^/dev/[A-Za-z0-9/_.:-]+$`
	Devices []string `json:"devices,omitempty"`
	// clusterSupport lets the container be a node of another Quorate cluster. It gets the capabilities, the cgroup, the loop
	// devices and the boot ID that an agent needs. This amounts to root on the host, so the Cluster must allow it. The container
	// needs network Bridged or Private, and a mount at /var/lib/quorate for its agent's state.
	// +optional
	ClusterSupport bool `json:"clusterSupport,omitempty"`
	// sharedDisks is the storage that the container shares with the other nodes of its cluster. Each entry has the same path in
	// the container as on the host. It needs clusterSupport, and exactly one node in the resource's possibleOwners.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	SharedDisks []ContainerSharedDisk `json:"sharedDisks,omitempty"`
	// useNetworkName gives the container the group's network name as its host name.
	// +optional
	UseNetworkName bool `json:"useNetworkName,omitempty"`
	// stop configures how the container is stopped. The signal defaults to the image's stop signal, or SIGTERM.
	// +optional
	Stop *Stop `json:"stop,omitempty"`
	// looksAlive is the quick health check. It runs every looksAliveInterval.
	// +optional
	LooksAlive *Probe `json:"looksAlive,omitempty"`
	// isAlive is the thorough health check. It runs every isAliveInterval, and must pass before the resource is Online.
	// +optional
	IsAlive *Probe `json:"isAlive,omitempty"`
}

// ContainerNodeAddress is the address of a Bridged container on one node.
type ContainerNodeAddress struct {
	// node is the name of the Node.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Node string `json:"node"`
	// address is the container's address on that node, with prefix length.
	// +required
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:XValidation:rule="isCIDR(self) && cidr(self).ip().isGlobalUnicast()",message="address must be a unicast IPv4 or IPv6 address with its prefix length, such as 192.168.7.50/24"
	Address string `json:"address"`
}

// ContainerMount is a directory that is mounted in a container.
// +kubebuilder:validation:XValidation:rule="has(self.disk) != has(self.hostPath)",message="exactly one of disk and hostPath must be set"
type ContainerMount struct {
	// disk is the name of a disk Resource of the group, on which the container depends.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`
	Disk string `json:"disk,omitempty"`
	// hostPath is a directory on the host, under one of the mountRoots that the Cluster allows. It is not shared between hosts
	// and is not fenced.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^(/[^/]+)+$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('/[.][.]?(/|$)')",message="hostPath must be an absolute path without . or .. in it"
	HostPath string `json:"hostPath,omitempty"`
	// subPath is a directory under the disk's mountPath or under hostPath; defaults to the root of either. It is created at its
	// first use; if it is missing later, the container does not start. Symbolic links in it are not followed.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:XValidation:rule="!self.startsWith('/') && !self.matches('(^|/)[.][.]?(/|$)')",message="subPath must be a relative path without . or .. in it"
	SubPath string `json:"subPath,omitempty"`
	// path is the absolute mount path in the container. With /, the directory is the container's root file system and
	// replaces the image; it must then be an existing subPath of a disk.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^(/|(/[^/]+)+)$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('/[.][.]?(/|$)')",message="path must be an absolute path without . or .. in it"
	Path string `json:"path"`
	// readOnly mounts the directory read-only.
	// +optional
	ReadOnly bool `json:"readOnly,omitempty"`
}

// ContainerSharedDisk is storage that containers share as the nodes of a cluster. Set exactly one field.
// +kubebuilder:validation:MinProperties=1
// +kubebuilder:validation:MaxProperties=1
type ContainerSharedDisk struct {
	// device is a whole SAN disk to pass through, or a file whose server enforces reservations. It must be among the devices that
	// the Cluster allows. Reservations belong to the host, so containers that share a device must run on different hosts.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^(/[^/]+)+$`
	Device string `json:"device,omitempty"`
	// directory is an existing directory on a local file system of the host, for the files of LoopbackDisks. It must be under one
	// of the mountRoots that the Cluster allows. Containers that share a directory must run on the same host.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^(/[^/]+)+$`
	Directory string `json:"directory,omitempty"`
}
