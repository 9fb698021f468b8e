package contract

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/replicatedpg"
	"github.com/quorate/quorate/test/lab"
)

// fixture describes a resource type to the rules. Specs are YAML, and scripts are shell with the functions of testdata/lib.sh. Both
// can use the cell's $NAME, $ADDRESS, $PORT, $MOUNT and $DISK.
type fixture struct {
	kind v1alpha1.ResourceType
	// variant distinguishes several fixtures of one type.
	variant string
	// inGuest types need kernel features that only the emulated guest has.
	inGuest bool
	// libvirt types need the hosts of make stock-host-machines.
	libvirt bool
	// A server takes probes. A balanced type needs a load-balanced group. A replicated type has an instance on each node.
	server, balanced, replicated bool
	// exclusive is set if two checks of the type would disturb each other, because they share a port, a subnet or a hook.
	exclusive bool
	// subnet and port replace the defaults for $ADDRESS and $PORT.
	subnet string
	port   int

	// install runs once on each node, and prepare before each check.
	install, prepare string
	spec             string
	support          []support
	// use succeeds if the resource serves. It runs on the client, or on the owner if local is set.
	use   string
	local bool
	// store writes data durably, and load succeeds if the resource has it. They run where use does.
	store, load string

	// outages each stop the service on the owner, behind the agent's back. The first must be one that is noticed quickly.
	outages    []string
	operations []operation
	// stray starts a copy by hand. Its symptom is a script that succeeds while the copy runs.
	stray fault
	// strayRefused is set if the kernel or the storage refuses such a copy, even in maintenance.
	strayRefused bool
	// editable is set if an edit can make the resource name something that a host runs for itself.
	editable bool
	// missing takes something from a host that the resource needs. Its symptom is the word by which previews name it.
	missing fault
	// broken makes every start fail. Its symptom is a word of the workload's output.
	broken fault
	// warning leaves the resource Online, but needs attention. Its symptom is the problem's code.
	warning fault
	// exempt says, by rule, why the rule does not apply to the type.
	exempt map[string]string
}

func (f *fixture) String() string { return cmp.Or(f.variant, string(f.kind)) }

// support is a resource that the resource under test needs. Its name is $NAME and the suffix.
type support struct{ suffix, spec string }

// fault is a pair of scripts, and the sign by which the fault shows.
type fault struct{ cause, repair, symptom string }

// operation is something that can take long. It happens during a start, unless its name is stop. It logs "begin" and "end".
type operation struct {
	name string
	// hold and release run on host. By default they close and open the gate on home.
	host, hold, release string
	// during is the state of the resource meanwhile, if a start does not wait for the operation.
	during v1alpha1.ResourceState
	// afterStart is set if hold itself begins the operation, on a resource that is Online.
	afterStart bool
	// ownTimeout is set if the fixture allows 30 minutes or more in another way than with pendingTimeout.
	ownTimeout bool
}

const stop = "stop"

// slowStart returns the operation that a start waits for, or nil.
func (f *fixture) slowStart() *operation {
	i := slices.IndexFunc(f.operations, func(op operation) bool { return op.name != stop && op.during == "" })
	if i < 0 {
		return nil
	}
	return &f.operations[i]
}

const (
	crash     = "kill -KILL $(listeners $ADDRESS $PORT)"
	freeze    = "kill -STOP $(listeners $ADDRESS $PORT)"
	fetchPage = "curl -fsS --max-time 5 http://$ADDRESS:$PORT/"
	listening = `test -n "$(listeners $ADDRESS $PORT)"`
	webProbe  = "health: {isAlive: {http: {port: $PORT}, timeout: 10s}}\n"
	onAddress = "dependsOn: [{name: $NAME-ip}]\n"
	storeFile = "echo $NAME >$MOUNT/stored; sync -f $MOUNT"
	loadFile  = "grep -x $NAME $MOUNT/stored"
	psql      = `timeout 10 psql "postgres://tester:secret@$ADDRESS:$PORT/tester" -c `

	noProgram = "it runs no program, so it has no output"
	reserved  = "a node reserves all disks of a group before it starts any resource (O12), so a disk is never optional"
	promoted  = "its group runs only where its instance is promoted, so it is never optional"
)

var (
	address     = support{"-ip", "{type: IPAddress, ipAddress: {network: lan, address: $ADDRESS/24}}"}
	gateFails   = fault{cause: "touch $STATE/$NAME.broken", repair: "rm $STATE/$NAME.broken", symptom: "simulated_fault"}
	nginxBroken = fault{cause: "echo 'bogus_directive on;' >>$STATE/$NAME.conf", repair: "nginx_config", symptom: "bogus_directive"}
	diskOutages = []string{"when_unused umount $MOUNT", "when_unused mount -o remount,ro $MOUNT"}
	strayIP     = fault{cause: "ip addr add $ADDRESS/24 dev lan0", repair: "ip addr del $ADDRESS/24 dev lan0", symptom: `ip -o addr | grep -F " $ADDRESS/"`}
	dropAddress = `ip addr del $(ip -o addr | awk -v a="$ADDRESS/" 'index($4, a) == 1 { print $4, "dev", $2 }')`
)

func hidden(path, symptom string) fault {
	return fault{cause: "hide " + path, repair: "unhide " + path, symptom: symptom}
}

// leftInCgroup is a server in the resource's cgroup that the agent has no record of. Elsewhere, a program is not a copy of a resource.
func leftInCgroup(prefix string) fault {
	return fault{
		cause: "group=/sys/fs/cgroup/quorate/" + prefix + `-$RESOURCE_UID; mkdir -p $group
setsid /bin/busybox httpd -f -p $PORT -h $STATE/www >/dev/null 2>&1 &
echo $! >$group/cgroup.procs`,
		repair:  crash,
		symptom: listening,
	}
}

// offNetwork takes all of a host's addresses on a subnet away.
func offNetwork(subnet, symptom string) fault {
	return fault{cause: "ip addr flush to " + subnet + "0/24", repair: "ip addr replace " + subnet + "$(cat $STATE/octet)/24 dev lan0", symptom: symptom}
}

func fileShare(protocol string, port int, directory, program, settings, use string) *fixture {
	return &fixture{
		kind: v1alpha1.TypeFileShare, variant: "FileShare" + protocol, server: true, port: port, exclusive: true,
		install: "wrap " + directory + program,
		prepare: "intercept " + program + " *$NAME* start",
		// The checks of LoopbackDisk hold or break every run of e2fsck, so this disk skips it.
		support: []support{address, {"-disk", `type: LoopbackDisk
loopbackDisk: {file: $DISK, size: 16Mi, mountPath: $MOUNT, resize: None, fsck: Skip}`}},
		spec: "dependsOn: [{name: $NAME-ip}, {name: $NAME-disk}]\n" +
			"fileShare: {protocol: " + protocol + ", path: $MOUNT/share, shareName: share, " + settings + "}",
		use:     use,
		outages: []string{crash, freeze},
		// A stop waits for no data: the server is killed if need be, and its clients recover as they do in a failover.
		operations: []operation{{name: "start"}},
		missing:    hidden(directory+program, program),
		broken:     gateFails,
		exempt: map[string]string{
			strays: "the server's configuration exists only on the owner, and its state is on the reserved disk, so no other host can start it",
		},
	}
}

var diskFull = fault{cause: "! cat /dev/zero >$MOUNT/fill", repair: "rm $MOUNT/fill", symptom: "DataDiskFull"}

var postgresBin = "/usr/lib/postgresql/" + replicatedpg.Version() + "/bin/"

// domain runs the counter guest. Its emulator is a script that passes through the gate. It tries its CD-ROM
// first, because only an image that a guest boots from is required on a standby.
const domain = `<domain type='qemu'><name>$NAME</name><uuid>6f1c1f0e-7a52-4a0b-9c55-00000000$PORT</uuid>` +
	`<memory unit='MiB'>16</memory><os><type machine='pc-q35-7.2'>hvm</type><boot dev='cdrom'/><boot dev='hd'/></os>` +
	`<features><acpi/></features><devices>` +
	`<emulator>/srv/contract/qemu</emulator>` +
	`<disk type='file'><source file='$DISK'/><target dev='vda' bus='virtio'/></disk>` +
	`<disk type='file' device='cdrom'><source file='/srv/contract/$NAME.iso'/><target dev='sda' bus='sata'/><readonly/></disk>` +
	`</devices></domain>`

var fixtures = []*fixture{
	{
		kind: v1alpha1.TypeGenericApplication, server: true,
		install: "useradd contract",
		support: []support{address},
		spec: onAddress + webProbe + `genericApplication:
  command: [/bin/sh, -c, ". /srv/contract/lib.sh; serve $NAME $PORT"]
  user: contract
  stop: {timeout: 30m}`,
		use:        fetchPage,
		outages:    []string{crash, freeze},
		operations: []operation{{name: "start"}, {name: stop, ownTimeout: true}},
		missing:    fault{cause: "userdel contract", repair: "useradd contract", symptom: "contract"},
		broken:     gateFails,
		stray:      leftInCgroup("app"),
	},
	{
		kind: v1alpha1.TypeContainer, server: true,
		install: "ctr -n quorate images import /var/log/image.tar",
		support: []support{address},
		spec: onAddress + webProbe + `container:
  image: ` + image + `
  pullPolicy: Never
  command: [/bin/sh, -c, ". /srv/contract/lib.sh; serve $NAME $PORT"]
  mounts: [{hostPath: /srv/contract, path: /srv/contract}]
  stop: {timeout: 30m}`,
		use:        fetchPage,
		outages:    []string{crash, freeze},
		operations: []operation{{name: "start"}, {name: stop, ownTimeout: true}},
		missing:    fault{cause: "ctr -n quorate images rm --sync " + image, repair: "ctr -n quorate images import /var/log/image.tar", symptom: image},
		broken:     gateFails,
		stray:      leftInCgroup("container"),
	},
	{
		kind: v1alpha1.TypeGenericService, editable: true, server: true,
		prepare: `nginx_config
cat >/etc/systemd/system/$NAME.service <<END
[Service]
Type=forking
PIDFile=/run/$NAME.pid
ExecStartPre=/bin/sh -c '. $STATE/lib.sh; gate $NAME start'
ExecStart=/usr/sbin/nginx -c $STATE/$NAME.conf
ExecStop=/bin/sh -c '. $STATE/lib.sh; gate $NAME stop'
TimeoutSec=infinity
END`,
		support:    []support{address},
		spec:       onAddress + webProbe + "genericService: {unit: $NAME.service}",
		use:        fetchPage,
		outages:    []string{crash, freeze},
		operations: []operation{{name: "start", ownTimeout: true}, {name: stop, ownTimeout: true}},
		stray:      fault{cause: "systemctl start $NAME; systemctl is-active $NAME", repair: "systemctl stop $NAME", symptom: listening},
		missing: fault{
			cause:   "hide /etc/systemd/system/$NAME.service; systemctl daemon-reload",
			repair:  "unhide /etc/systemd/system/$NAME.service; systemctl daemon-reload",
			symptom: ".service",
		},
		broken: nginxBroken,
	},
	{
		kind: v1alpha1.TypeOCF, editable: true, server: true,
		install: "wrap /usr/lib/ocf/resource.d/heartbeat/nginx",
		prepare: "nginx_config; intercept nginx start*$NAME* start; intercept nginx stop*$NAME* stop",
		support: []support{address},
		spec: onAddress + webProbe +
			"ocf: {provider: heartbeat, agent: nginx, parameters: [{name: configfile, value: /srv/contract/$NAME.conf}]}",
		use:        fetchPage,
		outages:    []string{crash, freeze},
		operations: []operation{{name: "start"}, {name: stop}},
		stray:      fault{cause: "nginx -c $STATE/$NAME.conf 2>/dev/null", repair: crash, symptom: listening},
		missing:    hidden("/usr/lib/ocf/resource.d/heartbeat/nginx", "nginx"),
		broken:     nginxBroken,
	},
	{
		kind: v1alpha1.TypeCustom, editable: true, server: true,
		install:    "install -D -m 755 $STATE/driver /usr/lib/quorate/drivers/httpd",
		support:    []support{address},
		spec:       onAddress + webProbe + `custom: {driver: httpd, parameters: [{name: name, value: $NAME}, {name: port, value: "$PORT"}]}`,
		use:        fetchPage,
		outages:    []string{crash, freeze},
		operations: []operation{{name: "start"}, {name: stop}},
		stray: fault{
			cause:  "QUORATE_PARAM_name=$NAME QUORATE_PARAM_port=$PORT /usr/lib/quorate/drivers/httpd online >/dev/null 2>&1 3>&1",
			repair: crash, symptom: listening,
		},
		missing: hidden("/usr/lib/quorate/drivers/httpd", "httpd"),
		warning: hidden("/usr/lib/quorate/drivers/httpd", "ResourceWarning"),
		broken:  gateFails,
	},
	fileShare("SMB", 445, "/usr/sbin/", "smbd", "smb: {usersSecretRef: {name: users}}",
		"timeout 10 smbclient //$ADDRESS/share -U tester%secret -c ls"),
	fileShare("NFS", 2049, "/usr/bin/", "ganesha.nfsd", "nfs: {leaseSeconds: 15}",
		`timeout 10 nfs-ls "nfs://$ADDRESS/share?version=4"`),
	{
		kind: v1alpha1.TypePostgreSQL, server: true, replicated: true,
		install: "wrap " + postgresBin + "postgres; wrap " + postgresBin + "pg_basebackup",
		prepare: "intercept postgres *cluster_name=*$NAME* launch; intercept pg_basebackup *$NAME* copy",
		support: []support{address},
		spec: `possibleOwners: [node-a, node-b]
postgreSQL:
  version: ` + replicatedpg.Version() + `
  dataDirectory: $MOUNT
  port: $PORT
  clients: [10.77.2.0/24]
  users: [{name: tester, passwordSecretKeyRef: {name: users, key: tester}}]
  databases: [{name: tester, owner: tester}]
  parameters:
  - {name: shared_buffers, value: 8MB}
  - {name: recovery_end_command, value: ". /srv/contract/lib.sh; gate $NAME recovery"}`,
		use:   psql + "'SELECT txid_current()'",
		store: psql + "'CREATE TABLE stored ()'",
		load:  psql + "'TABLE stored'",
		outages: []string{crash, freeze,
			// A smart shutdown refuses new clients, and waits for the open session for ever.
			`setsid runuser -u postgres -- psql -p $PORT -c 'SELECT pg_sleep(3600)' >/dev/null 2>&1 &
sleep 2; kill -TERM $(listeners $ADDRESS $PORT)`,
		},
		operations: []operation{
			{name: "recovery"},
			{name: "copy", host: standby, during: v1alpha1.ResourceOnline},
			{name: stop, hold: "suspend $(pgrep -P $(listeners $ADDRESS $PORT) -f checkpointer)", release: "resume"},
		},
		stray: fault{
			cause:   "runuser -u postgres -- " + postgresBin + "pg_ctl promote -D $MOUNT",
			symptom: "runuser -u postgres -- psql -p $PORT -Atc 'SELECT pg_is_in_recovery()' | grep -x f",
		},
		missing: hidden(postgresBin+"pg_rewind", "pg_rewind"),
		broken:  gateFails,
		exempt:  map[string]string{anyOf: promoted},
	},
	{
		kind: v1alpha1.TypeLoopbackDisk, warning: diskFull, local: true, exclusive: true,
		install: "wrap /usr/sbin/e2fsck",
		prepare: `truncate -s 0 $STATE/e2fsck.hooks; intercept e2fsck '*' fsck
[ "$(hostname)" != node-a ] || mkfs.ext4 -q $DISK`,
		spec:         "loopbackDisk: {file: $DISK, size: 16Mi, mountPath: $MOUNT, fsck: Force}",
		use:          "writable",
		store:        storeFile,
		load:         loadFile,
		outages:      diskOutages,
		operations:   []operation{{name: "fsck"}},
		stray:        fault{cause: "mkdir -p $MOUNT; mount -w -o loop $DISK $MOUNT", repair: "umount $MOUNT", symptom: "writable"},
		strayRefused: true,
		missing:      hidden("/usr/sbin/e2fsck", "e2fsck"),
		broken:       gateFails,
		exempt:       map[string]string{anyOf: reserved},
	},
	{
		kind: v1alpha1.TypeIPAddress, editable: true, subnet: "10.77.4.", exclusive: true,
		spec:    "ipAddress: {network: addresses, address: $ADDRESS/24}",
		use:     "ping -c 1 -W 2 $ADDRESS",
		outages: []string{dropAddress},
		stray:   strayIP,
		missing: offNetwork("10.77.4.", "addresses"),
		broken:  offNetwork("10.77.4.", ""),
		exempt: map[string]string{
			timeouts: "its start and stop are calls to the kernel and a duplicate check of fixed length, so there is nothing to wait for",
			restart:  "its start and stop are calls to the kernel and a duplicate check of fixed length, so there is no work to lose",
			output:   noProgram,
		},
	},
	{
		kind: v1alpha1.TypeNetworkLoadBalancer, editable: true, balanced: true, subnet: "10.77.5.", exclusive: true,
		support: []support{{"-echo", `{type: GenericApplication, genericApplication: {command: [/bin/busybox, nc, -ll, -p, "$PORT", -e, /bin/cat]}}`}},
		spec: `dependsOn: [{name: $NAME-echo}]
networkLoadBalancer:
  network: balancers
  clusterIP: $ADDRESS/24
  drainTimeout: 30m
  portRules: [{name: echo, startPort: $PORT, protocol: TCP, affinity: None}]`,
		// Twelve connections reach both members.
		use: "for i in $(seq 12); do echo hello | timeout 5 busybox nc $ADDRESS $PORT | grep -q hello; done",
		// A running balancer repairs its address and route, so only a restart needs the host's own address.
		outages: []string{crash, dropAddress},
		operations: []operation{{
			name: stop, host: lab.Client, ownTimeout: true,
			// The log is what comes back through a connection that is open during the drain.
			hold: `hold
{ echo begin; blocked $NAME stop; echo end; } 2>/dev/null | busybox nc $ADDRESS $PORT >>$STATE/$NAME.stop.log 2>&1 &
until grep -q begin $STATE/$NAME.stop.log; do sleep 0.2; done`,
		}},
		stray:   strayIP,
		missing: offNetwork("10.77.5.", "balancers"),
		broken:  offNetwork("10.77.5.", ""),
		exempt:  map[string]string{output: noProgram},
	},
	{
		kind: v1alpha1.TypeNetworkName, exclusive: true,
		support: []support{address},
		spec:    onAddress + "networkName: {name: name$OCTET, dns: {server: 10.77.2.250, zone: example.org, required: true}}",
		use:     "busybox nslookup -type=a name$OCTET.example.org 10.77.2.250 | grep -Fw $ADDRESS",
		outages: []string{`printf 'server 10.77.2.250\nzone example.org\nupdate delete name%s.example.org A\nsend\n' $OCTET | nsupdate -t 5`},
		operations: []operation{
			{name: "register", hold: "firewall drop; note begin", release: "firewall; note end"},
		},
		broken: fault{cause: "firewall reject", repair: "firewall"},
		exempt: map[string]string{
			strays:    "it exists only in DNS, so no host has a copy",
			placement: "it needs no software or device on a host, so a node has nothing to report in advance",
			anyOf:     "it needs no software or device on a host, so it applies wherever its addresses do",
			output:    noProgram,
		},
	},
	{
		kind: v1alpha1.TypeVirtualMachine, libvirt: true, server: true, local: true,
		install: `printf '#!/bin/sh\n. %s/lib.sh\n. %s/qemu.hooks\nexec /usr/bin/qemu-system-x86_64 "$@"\n' $STATE $STATE >qemu
chmod 755 qemu; touch qemu.hooks; systemctl start libvirtd; virsh domcapabilities --emulatorbin $STATE/qemu`,
		prepare: `intercept qemu *guest=$NAME,* start
truncate -s 2K $STATE/$NAME.iso
[ "$(hostname)" != node-a ] || dd if=/var/log/counter.img of=$DISK conv=notrunc`,
		support: []support{{"-disk", "{type: LoopbackDisk, loopbackDisk: {file: $DISK}}"}},
		spec: `dependsOn: [{name: $NAME-disk}]
virtualMachine:
  domain: "` + domain + `"
  disks: [{target: vda, resource: $NAME-disk}]
  migration: {policy: LiveOrRestart}
  shutdownTimeout: 30m`,
		use:     "guest_writes",
		store:   "guest_writes; test $(guest_state 0) = 1",
		load:    "test $(guest_state 0) = 2; test $(guest_state 2) = 0",
		outages: []string{"kill -KILL $(qemu)", "virsh destroy $NAME"},
		operations: []operation{
			{name: "start"},
			{name: stop, hold: "suspend $(qemu)", release: "resume", ownTimeout: true},
		},
		stray:   fault{cause: `echo "` + domain + `" | virsh create /dev/stdin`, repair: "virsh destroy $NAME", symptom: "qemu"},
		missing: hidden("$STATE/$NAME.iso", ".iso"),
		warning: fault{cause: "virsh suspend $NAME", repair: "virsh resume $NAME", symptom: "GuestPaused"},
		broken:  gateFails,
	},
	{
		kind: v1alpha1.TypePhysicalDisk, warning: diskFull, inGuest: true, local: true,
		prepare:      "shared_disk; intercept e2fsck \"*/dev/$device\\ *|*$NAME*\" fsck",
		spec:         "physicalDisk: {device: /dev/disk/by-partlabel/$NAME, fsType: ext4, mountPath: $MOUNT, fsck: Force}",
		use:          "writable",
		store:        storeFile,
		load:         loadFile,
		outages:      diskOutages,
		operations:   []operation{{name: "fsck"}},
		stray:        fault{cause: "mkdir -p $MOUNT; mount -w /dev/disk/by-partlabel/$NAME $MOUNT", repair: "umount $MOUNT", symptom: "writable"},
		strayRefused: true,
		missing:      hidden("/dev/disk/by-partlabel/$NAME", "disk"),
		broken:       gateFails,
		exempt:       map[string]string{anyOf: reserved},
	},
	{
		kind: v1alpha1.TypeReplicatedDisk, warning: diskFull, inGuest: true, local: true, replicated: true,
		prepare: `local_disk; intercept e2fsck "*/dev/drbd$OCTET\ *" fsck`,
		spec: `possibleOwners: [node-a, node-b]
replicatedDisk: {device: /dev/disk/by-partlabel/$NAME, minor: $OCTET, port: $PORT, fsType: ext4, mountPath: $MOUNT, fsck: Force}`,
		use:     "writable",
		store:   storeFile,
		load:    loadFile,
		outages: diskOutages,
		operations: []operation{{name: "fsck"}, {
			name: "copy", host: standby, during: v1alpha1.ResourceOnline, afterStart: true,
			hold: "drbdsetup pause-sync $OCTET; drbdsetup invalidate $OCTET; note begin; connections >$STATE/$NAME.connections",
			// The kernel would start the copy anew if an agent had disconnected the devices.
			release: `test "$(connections)" = "$(cat $STATE/$NAME.connections)"; drbdsetup resume-sync $OCTET; note end`,
		}},
		stray:        fault{cause: "mkdir -p $MOUNT; drbdsetup primary $OCTET; mount /dev/drbd$OCTET $MOUNT", repair: "umount $MOUNT", symptom: "writable"},
		strayRefused: true,
		missing:      hidden("/usr/sbin/drbdmeta", "drbdmeta"),
		broken:       gateFails,
		exempt:       map[string]string{anyOf: promoted},
	},
}
