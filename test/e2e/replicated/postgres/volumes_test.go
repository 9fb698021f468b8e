package postgres

import (
	"testing"

	"github.com/quorate/quorate/api/v1alpha1"
	pg "github.com/quorate/quorate/test/internal/replicatedpg"
)

// A running database gets a WAL directory and a tablespace, and keeps them through repairs and their reversal.
func TestVolumesAndKeptData(t *testing.T) {
	s := newScene(t)
	const makeSpace = `install -d -o postgres "$data-space"; sync -f "$data"`
	whileOffline := func(script string, hosts ...string) {
		s.quorate("offline", pg.Group)
		for _, host := range hosts {
			s.awaitShell(host, "! pgrep -x postgres")
			s.withData(host, script+`; sync -f "$data"`)
		}
		s.quorate("online", pg.Group)
	}
	whileOffline(`mv "$data/pg_wal" "$data-wal"; ln -s "$data-wal" "$data/pg_wal"`, pg.Hosts...)
	s.settle()

	late := s.standbys[0]
	for _, host := range s.Others(late) {
		s.withData(host, makeSpace)
	}
	s.sql(s.primary, "CREATE TABLESPACE space LOCATION '"+pg.DataDirectory+"-space'")
	s.sql(s.primary, "ALTER TABLE entries SET TABLESPACE space")
	s.statusSays("RepairBlocked", "needs an empty directory")
	s.writes("")
	s.withData(late, makeSpace)
	s.settle()

	s.PowerCut(s.primary)
	s.writes(s.primary)
	s.PowerOn(s.primary)
	t.Log(s.verify())
	for _, host := range s.standbys {
		s.withData(host, `touch "$data.quorate/verify"`)
		s.awaitShell(host, "test ! -e "+pg.DataDirectory+".quorate/verify")
		s.instance(host, "verified", func(i v1alpha1.InstanceStatus) bool { return i.Fit && i.Reason == "" })
	}

	s.clients.Stop()
	host := s.standbys[0]
	t.Log(s.quorate("reinitialize", pg.Resource, "--node", host, "--accept-data-loss"))
	_, _, err := s.db.Settle(s.Ctx)
	s.Must(err)
	s.sql(s.primary, "TRUNCATE entries")
	whileOffline(`quorate-agent kept restore $(ls "$data.quorate/kept" | tail -n 1)`, host)
	s.unfit(host, v1alpha1.InstanceReasonDiverged)
	// A consent names one version of the record, so it must follow the primary's change of that record.
	s.instance(host, "out of sync", func(i v1alpha1.InstanceStatus) bool { return !i.InSync })
	t.Log(s.quorate("promote", pg.Resource, "--node", host, "--accept-data-loss"))
	s.Must(s.report().Err())
}
