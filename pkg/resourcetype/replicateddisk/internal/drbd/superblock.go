package drbd

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/internal/outside"
)

// See struct meta_data_on_disk, MDF_PRIMARY_IND and MDF_CONNECTED_IND.
const (
	serialOffset, flagsOffset  = 40, 56
	flagPrimary, flagConnected = 1 << 1, 1 << 2
)

// Superblock is the state that DRBD last wrote to a backing device. An orderly stop clears both flags.
type Superblock struct {
	Primary, Connected bool
	// Serial is the field device_uuid. It starts at random, and the kernel neither changes, uses nor replicates it.
	Serial uint64
}

func superblockAt(size int64) int64 { return size&^(superblockSize-1) - superblockSize }

// ReadSuperblock reads a backing device that is not attached.
func ReadSuperblock(path string) (Superblock, error) {
	return outside.Observe("read superblock", path, func() (Superblock, error) { return readSuperblock(path) })
}

func readSuperblock(path string) (Superblock, error) {
	file, size, err := openBacking(path, os.O_RDONLY)
	if err != nil {
		return Superblock{}, err
	}
	defer file.Close()
	var raw [magicOffset + 4]byte
	if _, err := file.ReadAt(raw[:], superblockAt(size)); err != nil {
		return Superblock{}, err
	}
	if magic := binary.BigEndian.Uint32(raw[magicOffset:]); magic != magicClean && magic != magicUnclean {
		return Superblock{}, fmt.Errorf("%s has no DRBD metadata at its end", path)
	}
	flags := binary.BigEndian.Uint32(raw[flagsOffset:])
	return Superblock{
		Primary:   flags&flagPrimary != 0,
		Connected: flags&flagConnected != 0,
		Serial:    binary.BigEndian.Uint64(raw[serialOffset:]),
	}, nil
}

// WriteSerial durably changes the superblock that ReadSuperblock has just found. It fails on an attached device.
func WriteSerial(path string, serial uint64) error {
	call := outside.Call{Kind: outside.Write, Name: "write serial", Args: []string{path}, Input: serial}
	return outside.Run(context.Background(), call, func() error { return writeSerial(path, serial) })
}

func writeSerial(path string, serial uint64) error {
	file, size, err := openBacking(path, os.O_WRONLY|unix.O_EXCL)
	if err != nil {
		return err
	}
	_, err = file.WriteAt(binary.BigEndian.AppendUint64(nil, serial), superblockAt(size)+serialOffset)
	return errors.Join(err, file.Sync(), file.Close())
}
