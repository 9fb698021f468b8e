package bench

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/test/internal/fileserver"
	"github.com/quorate/quorate/test/lab"
	"github.com/quorate/quorate/test/observe"
)

const (
	transferMiB = 128
	// roundsPerRepetition is even, so that each server goes first equally often.
	roundsPerRepetition = 6
	// byHandAddress is added to the group's owner for the servers that are started by hand.
	byHandAddress = "10.77.2.139"
	transferFile  = "/tmp/transfer"
)

// transferServer stays on the host that runs rpcbind.
var transferServer = fileserver.Group{Name: "transfers", Address: "10.77.2.132", Disk: 4, Owners: []string{"node-c"}}

// startByHand starts smbd and Ganesha on the disk $0 and the address $1, for the user $2 with the password $3. They have the
// distribution's defaults, except that they promise what Quorate's do: smbd syncs each write, and NFS directory changes are synchronous.
const startByHand = `
run=/run/by-hand
mkdir -p $run /var/log/samba /var/run/ganesha
mkdir -m 777 "$0/smb-by-hand" "$0/nfs-by-hand"
chattr +D "$0/nfs-by-hand"
ip address add "$1/24" dev lan0
cat >$run/smb.conf <<END
[global]
interfaces = $1/24
bind interfaces only = yes
smb ports = 445
load printers = no
log file = $run/smbd.log
private dir = $run
lock directory = $run
state directory = $run
cache directory = $run
pid directory = $run
ncalrpc dir = $run/ncalrpc
[smb-by-hand]
path = $0/smb-by-hand
read only = no
sync always = yes
END
printf '%s\n%s\n' "$3" "$3" | smbpasswd -c $run/smb.conf -s -a "$2"
smbd -D -s $run/smb.conf
cat >$run/ganesha.conf <<END
NFS_CORE_PARAM { Bind_addr = $1; MNT_Port = 20048; Protocols = 3, 4; Enable_UDP = false; mount_path_pseudo = true; Enable_NLM = false; Enable_RQUOTA = false; }
NFSv4 { Graceless = true; RecoveryRoot = "$run"; }
EXPORT { Export_Id = 1; Path = "$0/nfs-by-hand"; Pseudo = /nfs-by-hand; Access_Type = RW; SecType = sys; FSAL { Name = VFS; } }
END
ganesha.nfsd -f $run/ganesha.conf -L $run/ganesha.log -p $run/ganesha.pid
`

const stopByHand = `kill $(cat /run/by-hand/smbd.pid /run/by-hand/ganesha.pid); ip address del "$0/24" dev lan0`

// transfer is one kind of copy between the client host and a share.
type transfer struct {
	name, share string
	// writes says that each copy creates a file in the share. Otherwise it reads the last file of the preceding transfer.
	writes bool
	copy   func(ctx context.Context, address, share, file string) error
}

func (b *shareBench) transfers() []transfer {
	smbclient := func(command string) func(context.Context, string, string, string) error {
		return func(ctx context.Context, address, share, file string) error {
			_, err := b.smb(address, share).Run(ctx, fmt.Sprintf(command, file))
			return err
		}
	}
	libnfs := func(version int, script string) func(context.Context, string, string, string) error {
		return func(ctx context.Context, address, share, file string) error {
			client := b.nfs(address, share)
			client.Version = version
			_, err := b.lab.Exec(ctx, lab.Client, "sh", "-ec", script, client.URL(file))
			return err
		}
	}
	return []transfer{
		{"SMB write", "smb", true, smbclient("put " + transferFile + " %s")},
		{"SMB read", "smb", false, smbclient("get %s /dev/null")},
		{"NFSv3 write", "nfs", true, libnfs(3, `nfs-cp `+transferFile+` "$0"`)}, // see fileserver.MaxNFS4Put
		{"NFSv4.0 read", "nfs", false, libnfs(4, `nfs-cat "$0" >/dev/null`)},
	}
}

// throughput compares the group's servers with the same programs started by hand on the same host and disk.
func (b *shareBench) throughput(ctx context.Context) (err error) {
	if err := b.startTransferServer(ctx); err != nil {
		return err
	}
	if _, err := b.lab.Exec(ctx, lab.Client, "sh", "-ec", fmt.Sprintf("head -c %dM /dev/urandom >%s", transferMiB, transferFile)); err != nil {
		return err
	}
	if _, err := b.servers.OnOwner(ctx, transferServer, "sh", "-ec", startByHand, transferServer.Path(""), byHandAddress, shareUser, sharePassword); err != nil {
		return err
	}
	defer func() {
		_, stopErr := b.servers.OnOwner(ctx, transferServer, "sh", "-ec", stopByHand, byHandAddress)
		err = errors.Join(err, stopErr)
	}()
	if err := observe.Wait(ctx, recovery, "the servers that were started by hand answer", func(ctx context.Context) (bool, string, error) {
		_, smbErr := b.smb(byHandAddress, "smb-by-hand").Run(ctx, "ls")
		_, nfsErr := b.nfs(byHandAddress, "nfs-by-hand").List(ctx, "")
		return smbErr == nil && nfsErr == nil, "", errors.Join(smbErr, nfsErr)
	}); err != nil {
		return err
	}
	fmt.Fprintf(b.Out, "\n%-20s %3s %8s %8s  %s\n", "MiB/s, medians", "n", "Quorate", "by hand", "ratio in each round: median (quartiles); budget 97%")
	for _, t := range b.transfers() {
		line, err := b.compare(ctx, t)
		if err != nil {
			return fmt.Errorf("%s: %w", t.name, err)
		}
		fmt.Fprint(b.Out, line)
	}
	return nil
}

func (b *shareBench) startTransferServer(ctx context.Context) error {
	if err := b.servers.StartRPCBind(ctx, transferServer.Owners[0]); err != nil {
		return err
	}
	if err := b.servers.Start(ctx, transferServer, shareDiskSize); err != nil {
		return err
	}
	nfs := transferServer.Share("nfs", v1alpha1.ShareNFS)
	nfs.Spec.FileShare.NFS = &v1alpha1.NFSOptions{Version3: true}
	return b.servers.Add(ctx, transferServer.SMBShare("smb", shareSecret), nfs)
}

// compare copies to or from both servers in each round, in alternating order, so that a drift of the machine's speed affects both alike.
func (b *shareBench) compare(ctx context.Context, t transfer) (string, error) {
	addresses, shares := [2]string{transferServer.Address, byHandAddress}, [2]string{t.share, t.share + "-by-hand"}
	var rates [2][]float64
	var ratios []float64
	rounds := b.Repetitions * roundsPerRepetition
	for round := range rounds {
		// Each round has its own name, because Ganesha's cache does not notice changes made on the host.
		file := fmt.Sprint("transfer-", rounds-1)
		if t.writes {
			file = fmt.Sprint("transfer-", round)
		}
		for _, server := range [2]int{round % 2, 1 - round%2} {
			rate, err := b.rate(ctx, t, addresses[server], shares[server], file)
			if err != nil {
				return "", err
			}
			rates[server] = append(rates[server], rate)
		}
		ratios = append(ratios, 100*rates[0][round]/rates[1][round])
	}
	return fmt.Sprintf("%-20s %3d %8.0f %8.0f  %.1f%% (%.1f%% to %.1f%%)\n", t.name, len(ratios), quartile(rates[0], 2), quartile(rates[1], 2),
		quartile(ratios, 2), quartile(ratios, 1), quartile(ratios, 3)), nil
}

// rate returns the MiB/s of one copy, including the client's start and login.
func (b *shareBench) rate(ctx context.Context, t transfer, address, share, file string) (float64, error) {
	dir := transferServer.Path(share)
	if t.writes {
		// Ganesha keeps files open, so only truncating the earlier ones frees their space.
		const empty = `find "$0" -name 'transfer-*' -exec truncate -s 0 {} +; sync -f "$0"`
		if _, err := b.servers.OnOwner(ctx, transferServer, "sh", "-ec", empty, dir); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	if err := t.copy(ctx, address, share, file); err != nil {
		return 0, err
	}
	took := time.Since(began)
	complete := fmt.Sprintf(`test "$(stat -c %%s "$0")" = %d`, transferMiB<<20)
	if _, err := b.servers.OnOwner(ctx, transferServer, "sh", "-ec", complete, dir+"/"+file); err != nil {
		return 0, fmt.Errorf("the copy is incomplete: %w", err)
	}
	return transferMiB / took.Seconds(), nil
}

func quartile(values []float64, which int) float64 {
	return slices.Sorted(slices.Values(values))[len(values)*which/4]
}
