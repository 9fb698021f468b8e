package v1alpha1

// PostgreSQL is a database server with synchronous replication between the local disks of its possible owners. The group's owner
// runs the primary, and the other possible owners run standbys. It requires functional level 2.
type PostgreSQL struct {
	// version is the major version. Every possible owner needs it in /usr/lib/postgresql, where Debian's packages install it.
	// +required
	// +kubebuilder:validation:Minimum=13
	// +kubebuilder:validation:Maximum=17
	Version int32 `json:"version"`
	// dataDirectory is where each host keeps its copy (PGDATA). It must be below one of the Cluster's mountRoots, and must not be a
	// mount point or lead through a symbolic link. Quorate also uses the directory of the same name with the suffix .quorate. It is
	// immutable.
	// +required
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^(/[A-Za-z0-9_][A-Za-z0-9_.@+-]*){2,}$`
	// +kubebuilder:validation:XValidation:rule="self == oldSelf",message="dataDirectory is immutable"
	DataDirectory string `json:"dataDirectory"`
	// port is the TCP port for clients and replication, on all addresses of every possible owner.
	// +optional
	// +kubebuilder:default=5432
	// +kubebuilder:validation:Minimum=1024
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`
	// network is the name of the Cluster's network that carries replication. Defaults to the first network that carries heartbeats.
	// +optional
	// +kubebuilder:validation:MaxLength=63
	Network string `json:"network,omitempty"`
	// clients are the CIDRs from which users may log in with a password. Empty allows no client over the network.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=64
	Clients []string `json:"clients,omitempty"`
	// users are roles that Quorate creates, and whose passwords it keeps equal to their Secrets. Removing an entry keeps the role.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Users []PostgreSQLUser `json:"users,omitempty"`
	// databases are created if they do not exist. Removing an entry keeps the database.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=16
	Databases []PostgreSQLDatabase `json:"databases,omitempty"`
	// parameters are settings of postgresql.conf, such as shared_buffers. Those that control replication and durability are refused.
	// A change is reloaded. If it needs a restart, the standbys restart, and the primary waits until its group is moved.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=128
	Parameters []NameValue `json:"parameters,omitempty"`
	// restore tells kubectl quorate restore-database how to read the backups. Setting it restores nothing. It requires functional level 3.
	// +optional
	Restore *PostgreSQLRestore `json:"restore,omitempty"`
}

// PostgreSQLRestore has the shell commands that read backups. They run as the user postgres on the node that restores.
type PostgreSQLRestore struct {
	// baseBackupCommand fills the empty directory $PGDATA with a base backup that ended before $QUORATE_RESTORE_TIME. That variable has
	// the form 2026-05-01 12:00:00+00. For a restore to the end of the archive, it is the current time.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=2048
	BaseBackupCommand string `json:"baseBackupCommand"`
	// walCommand copies the file %f from the WAL archive to the path %p, like PostgreSQL's restore_command.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=768
	WALCommand string `json:"walCommand"`
}

// PostgreSQLUser is a role that logs in with a password.
type PostgreSQLUser struct {
	// name of the role. The name postgres sets the password of the superuser.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_-]*$`
	Name string `json:"name"`
	// passwordSecretKeyRef selects a key of a Secret in the resource's namespace. A Role in that namespace must allow agents to get
	// the Secret by name.
	// +required
	PasswordSecretKeyRef SecretKeyReference `json:"passwordSecretKeyRef"`
}

// PostgreSQLDatabase is a database of a PostgreSQL server.
type PostgreSQLDatabase struct {
	// name of the database.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_-]*$`
	Name string `json:"name"`
	// owner is the entry of users that owns the database when it is created.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Owner string `json:"owner"`
}
