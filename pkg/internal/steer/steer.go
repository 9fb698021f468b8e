// Package steer lets a listening TCP socket accept connections to further addresses, with a BPF program of type sk_lookup
// (Linux 5.9). Packets are not rewritten, so the server sees the client's address, and established connections are not affected.
package steer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/sys/cpu"
	"golang.org/x/sys/unix"
)

const (
	// A key is the fields local_ip4, local_ip6 and local_port of struct bpf_sk_lookup, which begin at localOffset. In a table by
	// client, remote_ip4 and remote_ip6 follow.
	localOffset, localSize   = 40, 24
	remoteOffset, remoteSize = 16, 20
	maxEntries               = 1024
	// The numbers of the kernel's helper functions.
	mapLookupElem, skRelease, skAssign = 1, 86, 124
	skPass                             = 1
)

// New returns an empty table, and the link that applies it to the caller's network namespace. Steering ends when the last
// descriptor of the link is closed.
func New() (table, link *os.File, err error) { return newTable(localSize, maxEntries) }

// NewByClient is New for a table that is filled with AddClient.
func NewByClient(entries int) (table, link *os.File, err error) {
	return newTable(localSize+remoteSize, uint32(entries))
}

func newTable(keySize int16, entries uint32) (table, link *os.File, err error) {
	table, err = create(unix.BPF_MAP_CREATE, &struct{ kind, keySize, valueSize, entries uint32 }{unix.BPF_MAP_TYPE_SOCKHASH, uint32(keySize), 8, entries})
	if err != nil {
		return nil, nil, fmt.Errorf("creating a BPF socket map: %w", err)
	}
	if link, err = attach(table, keySize); err != nil {
		return nil, nil, errors.Join(fmt.Errorf("attaching a BPF sk_lookup program: %w", err), table.Close())
	}
	return table, link, nil
}

func attach(table *os.File, keySize int16) (*os.File, error) {
	code, license := program(int32(table.Fd()), keySize), []byte{0} // no helper that is used needs a particular licence
	var pinner runtime.Pinner
	defer pinner.Unpin()
	loaded, err := create(unix.BPF_PROG_LOAD, &struct {
		kind, count   uint32
		code, license uint64
		_             [44]byte
		attachType    uint32
	}{kind: unix.BPF_PROG_TYPE_SK_LOOKUP, count: uint32(len(code)), code: pin(&pinner, &code[0]), license: pin(&pinner, &license[0]), attachType: unix.BPF_SK_LOOKUP})
	if err != nil {
		return nil, err
	}
	defer func() { _ = loaded.Close() }()
	namespace, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer func() { _ = namespace.Close() }()
	return create(unix.BPF_LINK_CREATE, &struct{ program, target, attachType uint32 }{uint32(loaded.Fd()), uint32(namespace.Fd()), unix.BPF_SK_LOOKUP})
}

// instruction is struct bpf_insn.
type instruction struct {
	code, registers uint8
	offset          int16
	immediate       int32
}

func op(code, destination, source uint8, offset int16, immediate int32) instruction {
	if cpu.IsBigEndian {
		destination, source = source, destination
	}
	return instruction{code, source<<4 | destination, offset, immediate}
}

// program is: if (sk = table[key of ctx]) { bpf_sk_assign(ctx, sk, 0); bpf_sk_release(sk); } return SK_PASS.
func program(table int32, keySize int16) []instruction {
	const (
		move, set, call = unix.BPF_ALU64 | unix.BPF_MOV | unix.BPF_X, unix.BPF_ALU64 | unix.BPF_MOV | unix.BPF_K, unix.BPF_JMP | unix.BPF_CALL
		ctx, sk, stack  = 6, 7, 10
	)
	code := []instruction{op(move, ctx, 1, 0, 0)}
	for i := int16(0); i < keySize; i += 4 {
		field := localOffset + i
		if i >= localSize {
			field = remoteOffset + i - localSize
		}
		code = append(code, op(unix.BPF_LDX|unix.BPF_MEM|unix.BPF_W, 2, ctx, field, 0), op(unix.BPF_STX|unix.BPF_MEM|unix.BPF_W, stack, 2, i-keySize, 0))
	}
	assign := []instruction{
		op(move, sk, 0, 0, 0), op(move, 1, ctx, 0, 0), op(move, 2, sk, 0, 0), op(set, 3, 0, 0, 0), op(call, 0, 0, 0, skAssign),
		op(move, 1, sk, 0, 0), op(call, 0, 0, 0, skRelease),
	}
	lookUp := []instruction{
		op(unix.BPF_LD|unix.BPF_IMM|unix.BPF_DW, 1, unix.BPF_PSEUDO_MAP_FD, 0, table), {},
		op(move, 2, stack, 0, 0), op(unix.BPF_ALU64|unix.BPF_ADD|unix.BPF_K, 2, 0, 0, -int32(keySize)), op(call, 0, 0, 0, mapLookupElem),
		op(unix.BPF_JMP|unix.BPF_JEQ|unix.BPF_K, 0, 0, int16(len(assign)), 0),
	}
	return slices.Concat(code, lookUp, assign, []instruction{op(set, 0, 0, 0, skPass), op(unix.BPF_JMP|unix.BPF_EXIT, 0, 0, 0, 0)})
}

// Add sends new connections to an address to the listener, until Remove or until the listener is closed.
func Add(table *os.File, to netip.AddrPort, listener *os.File) error {
	return change(unix.BPF_MAP_UPDATE_ELEM, table, localKey(to), new(uint64(listener.Fd())))
}

// AddClient is Add for the packets of one client.
func AddClient(table *os.File, client netip.Addr, to netip.AddrPort, listener *os.File) error {
	return change(unix.BPF_MAP_UPDATE_ELEM, table, append(localKey(to), addressKey(client)...), new(uint64(listener.Fd())))
}

// Remove undoes Add. An address that is not in the table is no error.
func Remove(table *os.File, to netip.AddrPort) error {
	if err := change(unix.BPF_MAP_DELETE_ELEM, table, localKey(to), nil); !errors.Is(err, unix.ENOENT) {
		return err
	}
	return nil
}

func addressKey(a netip.Addr) []byte {
	key := make([]byte, remoteSize)
	if a.Is4() {
		copy(key, a.AsSlice())
	} else {
		copy(key[4:], a.AsSlice())
	}
	return key
}

func localKey(to netip.AddrPort) []byte {
	return binary.NativeEndian.AppendUint32(addressKey(to.Addr()), uint32(to.Port()))
}

func change(command uintptr, table *os.File, key []byte, value *uint64) error {
	var pinner runtime.Pinner
	defer pinner.Unpin()
	_, err := bpf(command, &struct {
		table, _   uint32
		key, value uint64
	}{table: uint32(table.Fd()), key: pin(&pinner, &key[0]), value: pin(&pinner, value)})
	return err
}

// pin returns an address that stays valid for the kernel until the pinner is released.
func pin[T any](pinner *runtime.Pinner, p *T) uint64 {
	if p != nil {
		pinner.Pin(p)
	}
	return uint64(uintptr(unsafe.Pointer(p)))
}

func create[T any](command uintptr, attributes *T) (*os.File, error) {
	fd, err := bpf(command, attributes)
	if err != nil {
		return nil, err
	}
	return os.NewFile(fd, "bpf"), nil
}

func bpf[T any](command uintptr, attributes *T) (uintptr, error) {
	for {
		result, _, errno := unix.Syscall(unix.SYS_BPF, command, uintptr(unsafe.Pointer(attributes)), unsafe.Sizeof(*attributes))
		switch errno {
		case 0:
			return result, nil
		case unix.EAGAIN, unix.EINTR: // a signal has interrupted the verifier
		default:
			return 0, errno
		}
	}
}
