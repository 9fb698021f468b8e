package nfs

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"k8s.io/utils/ptr"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype/fileshare/internal/backend"
)

const anonymous = 65534

// export is an EXPORT block.
type export struct {
	backend.Export
	id      uint16
	spec    *v1alpha1.FileShare
	clients []access
}

// access is a CLIENT block.
type access struct {
	v1alpha1.ShareClient
	networks []netip.Prefix
}

// quote makes text one string of the configuration. The text must not end in a backslash; nfsconf.Check sees to that.
func quote(text string) string { return `"` + quoted.Replace(text) + `"` }

var quoted = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// Without NLM, the server ends the grace period as soon as all NFSv4 clients have reclaimed their state. Owners are numbers, so
// that they do not depend on the host's accounts. Attributes expire quickly, because local programs may change files too.
// The unusable keytab and UseGetpwnam keep the start from querying DNS, which may be down.
const header = `# Written by Quorate. Changes are overwritten.
NFS_CORE_PARAM {
	Bind_Addr = %s;
	NFS_Port = %d;
	MNT_Port = %d;
	Protocols = %s;
	Enable_UDP = false;
	Enable_NLM = false;
	Enable_RQUOTA = false;
	Clustered = false;
	mount_path_pseudo = true;
%[9]s}
NFS_KRB5 { Active_krb5 = false; KeytabPath = "NONE:"; }
NFSv4 {
	Minor_Versions = 0, 1, 2;
	Server_Owner = %[5]s;
	Server_Scope = %[5]s;
	Lease_Lifetime = %d;
	Grace_Period = %d;
	RecoveryBackend = fs;
	RecoveryRoot = %s;
	Only_Numeric_Owners = true;
	UseGetpwnam = true;
}
EXPORT_DEFAULTS { Transports = TCP; SecType = sys; Attr_Expiration_Time = 1; }
EXPORT { Export_Id = 0; Path = "/"; Pseudo = "/"; Protocols = 4; Access_Type = MDONLY_RO; FSAL { Name = PSEUDO; } }
`

// configuration returns the text of ganesha.conf.
func configuration(stateDir string, r *run, exports []export) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, header, r.Address, nfsPort, mountPort, protocols(r.Version3), quote(r.Owner), r.Lease, r.Grace, quote(recoveryRoot(stateDir)),
		coreSettings(r.Ganesha))
	for i := range exports {
		exports[i].write(&b, r)
	}
	return b.Bytes()
}

// coreSettings returns the settings that not all versions know.
func coreSettings(v backend.Version) (settings string) {
	if !v.Before(5, 0) {
		// A build with monitoring binds one port on all addresses, so a host's second server would fail. Other builds log a warning.
		settings += "\tMonitoring_Port = 0;\n"
	}
	if !v.Before(6, 0) {
		// Otherwise the server exits where it lacks CAP_SYS_RESOURCE.
		settings += "\tAllow_Set_Io_Flusher_Fail = true;\n"
	}
	return settings
}

func protocols(version3 bool) string {
	if version3 {
		return "3, 4"
	}
	return "4"
}

func (e *export) write(b *bytes.Buffer, r *run) {
	options := optionsOf(e.spec)
	versions, others := protocols(r.Version3 && options.Version3), "None"
	if len(e.spec.Clients) == 0 {
		others = "RW"
	}
	fmt.Fprintf(b, "EXPORT {\n\tExport_Id = %[1]d; Filesystem_Id = %[1]d.1; Path = %s; Pseudo = %s; FSAL { Name = VFS; }\n", e.id, quote(e.Path), quote("/"+e.Name))
	fmt.Fprintf(b, "\tProtocols = %s; Access_Type = %s; Squash = %s; Anonymous_Uid = %d; Anonymous_Gid = %d; PrivilegedPort = %t;\n", versions, others,
		squash(options.Squash), ptr.Deref(options.AnonymousUID, anonymous), ptr.Deref(options.AnonymousGID, anonymous), !options.UnprivilegedPorts)
	fmt.Fprintf(b, "\tCLIENT { Clients = %s, %s; Protocols = 4; Access_Type = MDONLY_RO; Squash = All_Squash; PrivilegedPort = false; }\n", probeSource4, probeSource6)
	for _, c := range e.clients {
		if len(c.networks) == 0 {
			continue
		}
		mode := "RW"
		if c.Access == v1alpha1.ShareReadOnly {
			mode = "RO"
		}
		fmt.Fprintf(b, "\tCLIENT { Clients = %s; Protocols = %s; Access_Type = %s; Squash = %s; }\n",
			networkList(c.networks), versions, mode, squash(cmp.Or(c.Squash, options.Squash)))
	}
	b.WriteString("}\n")
}

func squash(s v1alpha1.NFSSquash) string {
	switch s {
	case v1alpha1.SquashAll:
		return "All_Squash"
	case v1alpha1.SquashNone:
		return "No_Root_Squash"
	default:
		return "Root_Squash"
	}
}

func networkList(networks []netip.Prefix) string {
	var list []string
	for _, n := range networks {
		switch {
		case n.IsSingleIP():
			list = append(list, n.Addr().String())
		case n.Bits() == 0 && n.Addr().Is4(): // Ganesha cannot read /0
			list = append(list, "0.0.0.0/1", "128.0.0.0/1")
		case n.Bits() == 0:
			list = append(list, "::/1", "8000::/1")
		default:
			list = append(list, n.String())
		}
	}
	return strings.Join(list, ", ")
}
