package replicatedpg

import "fmt"

// WALSpot is a query for the file and the offset at which the primary writes its next WAL.
const WALSpot = "SELECT file_name || ' ' || file_offset FROM pg_walfile_name_offset(pg_current_wal_insert_lsn())"

// Shell scripts that act on the data directory in $data, whose server must be stopped.
const (
	// TakeSnapshot and RevertToSnapshot include the work directory, as a snapshot of the file system would.
	TakeSnapshot     = `rm -rf "$data.snapshot"; mkdir "$data.snapshot"; cp -a "$data" "$data.quorate" "$data.snapshot"`
	RevertToSnapshot = `mv "$data" "$data.snapshot/.data"; mv "$data.quorate" "$data.snapshot/.work"; mv "$data.snapshot"/* "$(dirname "$data")"`
)

// ZeroWAL returns a script that zeroes the sector after a WALSpot.
func ZeroWAL(spot string) string {
	return fmt.Sprintf(`set -- %s; dd if=/dev/zero of="$data/pg_wal/$1" bs=512 seek=$(($2 / 512 + 1)) count=1 conv=notrunc,nocreat,fsync status=none`, spot)
}

// TruncateWAL returns a script that cuts a segment off at a WALSpot.
func TruncateWAL(spot string) string {
	return fmt.Sprintf(`set -- %s; test -f "$data/pg_wal/$1"; truncate -s $2 "$data/pg_wal/$1"`, spot)
}
