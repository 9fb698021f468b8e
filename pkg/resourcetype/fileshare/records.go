package fileshare

import (
	"errors"
	"path/filepath"

	"github.com/quorate/quorate/pkg/resourcetype/internal/datadir"
)

// Agents before functional level 3 kept no records of the paths in use. These records, beside those of the server's state files,
// identify the shares whose directories such an agent may have created.
const (
	// upgradeRecord dates from when the state of such an agent was found.
	upgradeRecord = "upgraded"
	// sharesRecord has an entry for each Resource whose directory has been recorded.
	sharesRecord = "shares"
)

func (s *share) ownRecord() string {
	return s.stateDir(sharesRecord, filepath.Base(s.inst.Resource.UID))
}

// elsewhereRecord says that a disk's shares have been served with the state on another disk. The path itself never exists.
func (s *share) elsewhereRecord() string { return ".state-on-another-disk-" + string(s.spec.Protocol) }

// recordUpgrade notes a state directory that has no record, and reports whether it was one.
func (s *share) recordUpgrade(disk datadir.Root) (older bool, err error) {
	if _, found, err := disk.Recorded(s.stateDir()); found || err != nil {
		return false, err
	}
	if err := disk.Record(s.stateDir(upgradeRecord)); err != nil {
		return true, err
	}
	return true, disk.Record(s.stateDir(s.backend.Traits().StateFiles[0]))
}

// predatesRecords reports whether an agent that kept no records may have served the share. In doubt, it says yes.
func (s *share) predatesRecords(disk datadir.Root) bool {
	if older, err := s.recordUpgrade(disk); older || err != nil {
		return true
	}
	if _, found, _ := disk.Recorded(s.ownRecord()); found {
		return false
	}
	upgrade, found, err := disk.Recorded(s.stateDir(upgradeRecord))
	return err != nil || found && s.inst.Created <= upgrade.Unix()
}

// record notes the directory and the server state that a served share uses, even if they have disappeared since its start.
func (s *share) record(st *state) error {
	own := st.member(s.inst.Resource.UID)
	if own == nil {
		return nil
	}
	return onDisk(st.Mount, func(disk datadir.Root) error {
		if _, err := s.recordUpgrade(disk); err != nil {
			return err
		}
		err := onDisk(own.Mount, func(holder datadir.Root) error {
			if own.Mount != st.Mount {
				if err := holder.Record(s.elsewhereRecord()); err != nil {
					return err
				}
			}
			return holder.Record(own.relativePath())
		})
		if err != nil {
			return err
		}
		for _, name := range s.backend.Traits().StateFiles {
			if exists, _ := disk.Exists(s.stateDir(name)); exists { // checkState reports the error
				err = errors.Join(err, disk.Record(s.stateDir(name)))
			}
		}
		return errors.Join(err, disk.Record(s.ownRecord()))
	})
}
