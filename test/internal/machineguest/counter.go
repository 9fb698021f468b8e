// Package machineguest builds the guests that the tests of virtual machines run, and checks what they report.
//
// The counter guest is one boot sector. About nine times a second, it compares a counter on its disk with the one in
// its memory, and writes the next value. The Linux guest offers a shell over TCP. Both obey the ACPI power button.
package machineguest

import (
	_ "embed"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// CounterSize is how many bytes at the start of its first disk the counter guest uses.
const CounterSize = 1024

//go:embed counter.asm
var counterSource []byte

// Counter assembles the counter guest, and returns the first [CounterSize] bytes of its disk. The id tells its
// broadcasts from those of other guests. Counter needs binutils.
func Counter(id uint8) ([]byte, error) {
	dir, err := os.MkdirTemp("", "counter")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	if err := os.WriteFile(filepath.Join(dir, "source"), counterSource, 0o600); err != nil {
		return nil, err
	}
	const script = `as --32 --defsym ID=$1 -o object source
ld -m elf_i386 -Ttext=0x7c00 -e 0x7c00 --oformat binary -o sector object
cat sector`
	sector, err := runIn(dir, script, fmt.Sprint(id))
	if err != nil {
		return nil, fmt.Errorf("assemble the counter guest: %w", err)
	}
	return append(sector, make([]byte, CounterSize-len(sector))...), nil
}

// SetBallast makes the guest of an image fill that many bytes of memory when it boots, which a migration then has to
// copy. The guest needs at least 4 MiB more than that.
func SetBallast(image []byte, bytes uint32) {
	binary.LittleEndian.PutUint32(image[CounterSize/2+binary.Size(State{}):], bytes)
}

// runIn runs a script in a directory, and returns its standard output.
func runIn(dir, script string, args ...string) ([]byte, error) {
	cmd := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	cmd.Dir = dir
	cmd.Stderr = os.Stderr
	return cmd.Output()
}

// State is what the counter guest keeps on its disk.
type State struct {
	Boots, Count, Mismatches uint32
}

// ReadState decodes the first [CounterSize] bytes of the guest's disk.
func ReadState(disk []byte) (state State, err error) {
	if len(disk) < CounterSize {
		return state, fmt.Errorf("the guest's state needs %d bytes of its disk, not %d", CounterSize, len(disk))
	}
	_, err = binary.Decode(disk[CounterSize/2:], binary.LittleEndian, &state)
	return state, err
}
