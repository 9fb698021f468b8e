package loopbackdisk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/api/v1alpha1"
	"github.com/quorate/quorate/pkg/resourcetype"
)

// checkUnused returns an error unless a file with a blank start has never held data.
func checkUnused(ctx context.Context, inst *resourcetype.Instance, p *v1alpha1.LoopbackDisk, file *os.File) error {
	zeros, err := onlyZeros(ctx, inst, file)
	switch {
	case err != nil:
		return fmt.Errorf("checking that %s is blank: %w", p.File, err)
	case !zeros:
		return fmt.Errorf("disk %s has data behind a blank start, so Quorate leaves it untouched. %s", p.File, repairOrFormat(p))
	case inst.Provisioned, inst.HeldData:
		return lostData(p, "blank")
	}
	return nil
}

// onlyZeros reads all of the file, except for its holes.
func onlyZeros(ctx context.Context, inst *resourcetype.Instance, file *os.File) (bool, error) {
	var st unix.Stat_t
	if err := unix.Fstat(int(file.Fd()), &st); err != nil || st.Blocks == 0 { // NFS before 4.2 cannot seek over holes
		return err == nil, err
	}
	const chunk, chunksPerReport = 1 << 20, 64
	buffer, zeros := make([]byte, chunk), make([]byte, chunk)
	for offset, chunks := int64(0), 1; ctx.Err() == nil; chunks++ {
		start, err := file.Seek(offset, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return true, nil
		} else if err != nil {
			return false, err
		}
		n, err := file.ReadAt(buffer, start)
		if err != nil && !errors.Is(err, io.EOF) {
			return false, err
		}
		if !bytes.Equal(buffer[:n], zeros[:n]) {
			return false, nil
		}
		offset = start + chunk
		if chunks%chunksPerReport == 0 {
			inst.Report("checking that %s is blank: %d MiB so far", file.Name(), offset>>20)
		}
	}
	return false, ctx.Err()
}

func lostData(p *v1alpha1.LoopbackDisk, state string) error {
	return fmt.Errorf("disk %s has held data and is now %s, so Quorate does not create it again. To keep the data, mount its storage or "+
		"restore the file. To start with an empty disk, delete the Resource and create it again", p.File, state)
}

func repairOrFormat(p *v1alpha1.LoopbackDisk) string {
	return fmt.Sprintf("To keep its data, copy the file and repair it with e2fsck or xfs_repair. To lose all of it, run mkfs.%s on the file", p.FSType)
}
