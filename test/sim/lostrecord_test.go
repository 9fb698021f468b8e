package sim

import (
	"testing"
	"time"
)

func fiveHosts(seed uint64) *script { return newScript(Options{Seed: seed, Nodes: 5}) }

// outdatedMajority has host 3 take part in a record without hosts 1 and 2, lose its disk, and join those two. Together they are a
// majority of the record that they know, while hosts 4 and 5 are one of the newer record.
func outdatedMajority(s *script) error {
	s.CutAll()
	s.Connect(1, 2)
	s.Connect(3, 4, 5)
	s.await(3*time.Second, "a record of hosts 3 to 5", func() bool { return s.Settled(3, 4, 5) })
	s.reboot(s.Host(3), true)
	s.Isolate(3, -1)
	s.Connect(1, 2, 3)
	s.pass(10 * time.Second)
	s.expect(s.Settled(4, 5), "hosts 4 and 5 have no quorum")
	return s.result()
}

func TestR11NoOutdatedMajority(t *testing.T) {
	eachSeed(t, 5, func(seed uint64) error { return outdatedMajority(fiveHosts(seed)) })
}
